/** Assembles the advisory feature of a primary. The lists are opened first, because opening a repository needs them. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { formats } from '../../../formats/index.js'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { OpenRepositories } from '../../packages/repositories/open.js'
import type { PrimaryUpstreams } from '../../packages/upstream/open.js'
import { piecesFromNodes } from '../../storage/content/piece-requests.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { Advisories } from './advisories.js'
import { AdvisoryMatcher } from './matcher.js'
import { AdvisorySources } from './sources.js'
import { SourceUpdates } from './updates.js'

export interface OpenAdvisoriesParts extends Pick<OpenRepositories, 'registry' | 'indexer'> {
  knownAdvisories: KnownAdvisories
  storage: PrimaryStorage
  upstreams: PrimaryUpstreams
  jobs: Jobs
  now: () => string
  life: Lifetime
}

const MATCH_MS = 1000

export async function readAdvisories(
  { state, blobs, pieceRequests }: PrimaryStorage,
  log: Logger,
  { ending }: Lifetime,
): Promise<KnownAdvisories> {
  const lists = new AdvisoryLists({
    metadata: state,
    read: async (_, { blob }) => {
      // A list that fails is read again every few seconds, so a lost one returns soon after a node that has it connects.
      if (pieceRequests.nodes > 0 && !(await blobs.has(blob.digest)))
        await blobs.write(piecesFromNodes(blob, FLEET, pieceRequests, ending), { limit: blob.size })
      return collect((await blobs.open(blob, FLEET)).read(undefined, ending), blob.size)
    },
    onError: (error, source) =>
      log.error({ alarm: true, source, ...errorFields(error) }, 'a list of advisories cannot be read'),
    ending,
  })
  await lists.start()
  return new KnownAdvisories({ lists, metadata: state, nowMs: Date.now }, formats)
}

export async function openAdvisories({ data }: PrimarySettings, parts: OpenAdvisoriesParts): Promise<Advisories> {
  const { knownAdvisories: known, storage, upstreams, registry, jobs, now, life } = parts
  const { pool, state: metadata, ledger, blobs, logReader } = storage
  const { lists } = known
  const folder = join(data, 'advisories')
  // The folder contains files only if an import was interrupted.
  await rm(folder, { recursive: true, force: true })
  const recorded = registry.recorded.bind(registry)
  const matcher = new AdvisoryMatcher({
    pool,
    logReader,
    metadata,
    ledger,
    known,
    formats,
    recorded,
    ending: life.ending,
  })
  life.onClose(() => matcher.follower.close())
  const sources = new AdvisorySources({ metadata, ledger, blobs, lists, matcher, formats, folder, now })
  const updates = new SourceUpdates({ pool, client: upstreams.client, sources, lists, now })
  jobs.define(updates.job)
  life.regularly(
    () => updates.replaceLostLists(jobs),
    MATCH_MS,
    'a lost list of advisories was not asked for at its URL',
  )
  life.regularly(indexRenewal(parts), MATCH_MS, 'indexes were not built again for new advisories')
  return new Advisories({ metadata, formats, known, matcher, sources, updates })
}

/** Indexes over whole repositories are stored, so they must be built again when advisories block other versions. */
function indexRenewal({
  knownAdvisories: known,
  storage: { state },
  registry,
  indexer,
}: OpenAdvisoriesParts): () => Promise<void> {
  const indexed = new Set(formats.flatMap(({ name, indexSets, advisories }) => (indexSets && advisories ? name : [])))
  const digestOf = (record: RepositoryRecord) =>
    registry
      .members(record)
      .map((member) => known.advisor(member.record)?.digest)
      .join('')
  const digestsNow = () => {
    const records = state.accessAll('advisorySource').length === 0 ? [] : state.repositories()
    return new Map(records.flatMap((record) => (indexed.has(record.format) ? [[record.scope, digestOf(record)]] : [])))
  }
  let built = digestsNow()
  return async () => {
    const [before, now] = [built, digestsNow()]
    built = now
    for (const scope of new Set([...before.keys(), ...now.keys()]))
      if ((before.get(scope) ?? '') !== (now.get(scope) ?? '')) await indexer.signAgain(scope)
  }
}
