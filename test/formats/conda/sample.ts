/** The sample package of conda, and how each route is asked for it. */
import { condaOf } from '../../support/conda-package.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put(`/noarch/${name}-1.0.0-0.conda`, condaOf({ name }).bytes)],
  file: (name) => `/noarch/${name}-1.0.0-0.conda`,
  label: (name) => `${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({
    name,
    subdir: 'noarch',
    file: `${name}-1.0.0-0.conda`,
    index: 'repodata.json',
    document: 'notices.json',
    shard: `${'0'.repeat(64)}.msgpack.zst`,
  }),
  traits: {
    'GET /:subdir/repodata_shards.msgpack.zst': { need: 'list' },
    'GET /:subdir/shards/:shard': { need: 'list', empty: 'no shard has this digest; conda.test.ts asks for real ones' },
    'GET /:subdir/:index': { need: 'list' },
    'GET /:document*': { empty: 'only upstreams have such documents' },
    'PATCH /:name/:subdir/:file': { need: 'admin' },
  },
}
