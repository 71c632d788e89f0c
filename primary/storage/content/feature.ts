/** The place where a primary keeps its files, a disk or a bucket, and the job that moves them to another. */

import { readiness } from '../../database/postgres/readiness.js'
import { feature } from '../../feature.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { PrimaryStorage } from '../open.js'
import { checkContent, checkUnopenedBucket } from './checks.js'
import { moveJob } from './move-job.js'

export const contentFeature = feature({
  open: ({ storage, jobs }: { storage: PrimaryStorage; jobs: Jobs }) => {
    jobs.define(moveJob(storage.content, storage.pool))
    const probe = () => storage.content.blobs.probe()
    return { contentProblem: readiness(probe, 'The bucket with the files does not answer') }
  },
  observe: ({ contentProblem }, metrics) =>
    metrics.gauge('cairn_content_store_up', 'Whether the place with the files answers (1), or not (0).', async () =>
      Number((await contentProblem()) === undefined),
    ),
  checks: ({ storage, contentProblem }) => ({ bucket: async () => checkContent(storage, await contentProblem()) }),
  checksWhenStopped: (settings) => ({ bucket: () => checkUnopenedBucket(settings) }),
  impairment: async ({ contentProblem }) => {
    const problem = await contentProblem()
    return problem && `${problem}. Publishing fails until it works again; files in the cache are served`
  },
  state: {
    tables: {
      content_place: {
        is: 'lost',
        as: 'the settings of the primary, and the place that its files were moved to',
        isPlace: true,
      },
      bucket_blob: { is: 'rebuilt', isPlace: true },
      bucket_upload: { is: 'rebuilt', isPlace: true },
    },
  },
})
