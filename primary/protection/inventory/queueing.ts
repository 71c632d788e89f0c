/**
 * Follows the log, and queues each stored version for queue.ts: when it is stored, when it gets another file or a missing part, when the
 * readers have changed, and when a file arrives that names one of its jars. The tables can be rebuilt at any time.
 */

import type pg from 'pg'
import { KEPT_LAYERS } from '../../../formats/text/facts.js'
import { isEvidence } from '../../../formats/text/layer-types.js'
import type { Change } from '../../../protocol/contract/records/changes.js'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { LoggedChange } from '../../database/log/entries.js'
import type { Follower } from '../../events/follower.js'
import type { LogReader } from '../../events/log-reader.js'
import type { ProjectionProgress } from '../../events/projection.js'
import { projectInWorker, projectionTask } from '../../events/projection-task.js'
import type { Workers } from '../../jobs/workers/workers.js'
import { Holdings, type HoldingsParts, readRepositories, touchedBy } from '../advisories/holdings.js'
import { columnsOf, type StoredSubject, type SubjectKey } from '../advisories/subject-table.js'
import { hasFilesElsewhere } from './file-choice.js'
import { readersOf } from './layers.js'

interface QueueingParts extends Pick<HoldingsParts, 'recorded'> {
  pool: pg.Pool
  metadata: Metadata
  formats: readonly Format[]
  /** Called when there may be something new to read. */
  onQueued: () => void
  ending: AbortSignal
}

export interface FollowVersionsParts extends QueueingParts {
  logReader: Pick<LogReader, 'project'>
  workers: Pick<Workers, 'run' | 'prepare'>
}

/** The repositories that were queued whole, by scope, each with the way of reading (`readingOf`) that it was queued for. */
type QueuedScopes = Record<string, string>
type Queries = Pick<pg.Pool, 'query'>

interface QueuedSource {
  record: RepositoryRecord
  format: Format
  holdings: Holdings
}

interface QueueEntry extends SubjectKey {
  details: string
  priority: number
  /** The digests of the layers that an image waits for. */
  layers: string[]
  /** Why the version will not be read. */
  problem: string | null
}

/** Lower numbers are read first. */
export const PRIORITY = { image: 0, published: 1, cached: 2 }
const GATHER_MS = 5000

/** The key under which the table of dependencies lists a file that is known by its digest. No format has this name. */
export function digestKey(digest: string): string {
  return `sha256: ${digest}`
}

const NAME = 'inventory'

export const queueingTask = projectionTask<QueuedScopes, Pick<QueueingParts, 'onQueued'>>(NAME, (progress, context) => {
  const recorded = context.registry.recorded.bind(context.registry)
  const onQueued = (): void => void context.primary.onQueued().catch(() => undefined)
  return update({ ...context, recorded, onQueued, ending: context.signal }, progress)
})

export function followVersions(parts: FollowVersionsParts): Follower {
  const { onQueued } = parts
  return parts.logReader.project<QueuedScopes>({
    name: NAME,
    version: 1,
    gatherMs: GATHER_MS,
    reset: async (transaction) => {
      await transaction.query(`truncate unread_image; delete from ingredient where kind = 'contains'`)
      return {}
    },
    update: (progress) => update(parts, progress),
    // A worker may die between queueing a version and saying so.
    inWorker: projectInWorker(parts.workers, queueingTask, (run) =>
      run({ onQueued }).catch((error: unknown) => {
        onQueued()
        throw error
      }),
    ),
    isOff: (queued) => Object.keys(queued).length === 0 && sourcesOf(parts).length === 0,
  })
}

/** Removes the rows that say what is inside some versions. */
export function forgetContents(db: Queries, versions: readonly SubjectKey[]): Promise<void> {
  return deleteVersions(db, 'ingredient', versions, `and kind = 'contains'`)
}

async function update(parts: QueueingParts, progress: ProjectionProgress<QueuedScopes>): Promise<undefined> {
  const { metadata, pool, onQueued } = parts
  const gone = Object.keys(progress.notes).filter((scope) => !metadata.scope(scope))
  if (gone.length > 0) {
    await pool.query('delete from unread_image where scope = any($1)', [gone])
    await pool.query(`delete from ingredient where scope = any($1) and kind = 'contains'`, [gone])
    const notes = Object.fromEntries(Object.entries(progress.notes).filter(([scope]) => !gone.includes(scope)))
    await progress.save(progress.number, { notes })
  }
  const sources = sourcesOf(parts)
  const known = sources.filter(({ record }) => Object.hasOwn(progress.notes, record.scope))
  const followed = new Map(known.map((one) => [one.record.scope, one]))
  const naming = new Set(sources.filter(({ format }) => isKnownByDigest(format)).map(({ record }) => record.scope))
  let number = followed.size === 0 ? metadata.head.number : progress.number
  for await (const { changes, end } of followed.size === 0 ? [] : progress.pages()) {
    const touched = touchedBy(changes, followed)
    const [entries, removed]: [QueueEntry[], SubjectKey[]] = [[], []]
    for (const source of touched) {
      const page = await source.holdings.changed(changes)
      entries.push(...(await entriesOf(parts, source, [...page.held, ...(await wholesOf(parts, source, changes))])))
      removed.push(...page.gone)
    }
    const digests = changes.flatMap(({ change }) => (naming.has(change.scope) ? digestsIn(change) : []))
    number = end.number
    const write = async (client: pg.PoolClient): Promise<void> => {
      await deleteVersions(client, 'unread_image', removed)
      await forgetContents(client, removed)
      await enqueue(client, entries)
      await enqueueHolders(client, digests)
    }
    if (entries.length + removed.length + digests.length > 0) await progress.save(number, { write })
    if (touched.length + digests.length > 0) onQueued()
  }
  const unread = sources.filter(({ record, format }) => progress.notes[record.scope] !== readingOf(parts, format))
  await readRepositories(progress, number, unread, async (source) => {
    for await (const stored of source.holdings.all()) {
      await enqueue(pool, await entriesOf(parts, source, stored))
      onQueued()
    }
    return readingOf(parts, source.format)
  })
}

/** Earlier releases read only the files of a version's own record, so their results for other formats are outdated. */
function readingOf({ formats }: QueueingParts, format: Format): string {
  return readersOf(formats) + (hasFilesElsewhere(format) ? ' +elsewhere' : '')
}

/**
 * The versions that may consist of parts which these changes have recorded. An upstream's parts arrive after their version, when a client
 * asks for them. Parts that are published here come first, except in a restore or an import, and the version is then still in the queue.
 */
async function wholesOf(
  { pool }: QueueingParts,
  { record, format, holdings }: QueuedSource,
  changes: readonly LoggedChange[],
): Promise<StoredSubject[]> {
  const { parts } = format
  if (!parts?.composition?.treeOf) return []
  const recorded = changes.flatMap(({ change }) => (change.scope === record.scope ? (filedUnder(change) ?? []) : []))
  const names = new Set(recorded.filter((name) => parts.packageOf(name) !== name).map((name) => parts.packageOf(name)))
  if (names.size === 0) return []
  const { rows } = await pool.query<VersionKey>(
    record.type === 'remote'
      ? `select distinct value::json ->> 'package' as package, value::json ->> 'version' as version from record
         where kind = 'file' and until is null and scope = $1 and value::json ->> 'package' = any($2)`
      : 'select package, version from unread_image where scope = $1 and package = any($2)',
    [record.scope, [...names]],
  )
  return holdings.of(rows)
}

/** The package under which a change records files. */
function filedUnder(change: Change): string | undefined {
  if (change.kind === 'publish') return change.manifest.package
  return change.kind === 'hold' || change.kind === 'restore' ? change.package : undefined
}

function sourcesOf(parts: QueueingParts): QueuedSource[] {
  return parts.metadata.repositories().flatMap((record) => {
    const format = parts.formats.find(({ name }) => name === record.format)
    if (!format || record.type === 'virtual' || record.snapshot) return []
    return { record, format, holdings: new Holdings(record, format, parts) }
  })
}

function isKnownByDigest({ installed = [] }: Format): boolean {
  return installed.some((kind) => 'archive' in kind)
}

function digestsIn(change: Change): string[] {
  if (change.kind === 'hold') return [change.file.digest]
  const files = change.kind === 'publish' ? change.manifest.files : change.kind === 'add' ? change.files : []
  return files.flatMap((file) => ('digest' in file ? file.digest : []))
}

/** An index is not queued, since each of its images is. */
async function entriesOf(
  { recorded, ending }: QueueingParts,
  { record, format }: QueuedSource,
  stored: readonly StoredSubject[],
): Promise<QueueEntry[]> {
  const entries: QueueEntry[] = []
  for (const { subject, findings: _, ...key } of stored) {
    ending.throwIfAborted()
    if (pace.isDue) await pace.rest()
    const entry = { details: JSON.stringify({ shown: subject.shown, path: subject.path }), problem: null, ...key }
    if (!format.images) {
      entries.push({ priority: record.type === 'local' ? PRIORITY.published : PRIORITY.cached, layers: [], ...entry })
      continue
    }
    const image = await recorded(record).held().recorded(key.package, key.version).catch(ignoreRefusal)
    const { layers = [] } = (image && format.facts?.(image, undefined)) ?? {}
    const awaited = layers.filter((layer) => !isEvidence(layer))
    if (layers.length === 0) continue
    entries.push({
      ...entry,
      priority: PRIORITY.image,
      layers: awaited.map(({ digest }) => digest.replace('sha256:', '')),
      problem: layers.length < KEPT_LAYERS ? null : `The image has more than ${KEPT_LAYERS - 1} layers`,
    })
  }
  return entries
}

const AGAIN =
  'on conflict (scope, package, version) do update set ticket = default, problem = excluded.problem, gaps = excluded.gaps'

async function enqueue(db: Queries, entries: readonly QueueEntry[]): Promise<void> {
  if (entries.length === 0) return
  await db.query(
    `insert into unread_image (scope, package, version, details, priority, layers, problem, gaps)
     select distinct on (s, p, v) s, p, v, d, r, string_to_array(l, ' '), e, g
     from unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::int[], $6::text[], $7::text[], $8::text[])
       as t(s, p, v, d, r, l, e, g) ${AGAIN}`,
    [
      ...columnsOf(entries),
      entries.map(({ details }) => details),
      entries.map(({ priority }) => priority),
      entries.map(({ layers }) => layers.join(' ')),
      entries.map(({ problem }) => problem),
      entries.map(({ problem }) => problem && JSON.stringify([{ kind: 'unread', reason: problem }])),
    ],
  )
}

/** Queues the versions that contain files with these digests. Their blobs are not read again. */
async function enqueueHolders(db: Queries, digests: readonly string[]): Promise<void> {
  if (digests.length === 0) return
  await db.query(
    `insert into unread_image (scope, package, version, details, priority, layers)
     select distinct on (scope, package, version) scope, package, version, details, $2::int, '{}'::text[]
     from unnest($1::text[]) as k cross join lateral (select * from ingredient where key = k offset 0) as found ${AGAIN}`,
    [digests.map(digestKey), PRIORITY.published],
  )
}

async function deleteVersions(db: Queries, table: string, versions: readonly SubjectKey[], only = ''): Promise<void> {
  if (versions.length === 0) return
  // One look-up for each version: a join's plan would depend on what the planner believes about the table's size.
  await db.query(
    `delete from ${table} where ctid = any(array(
       select found.ctid from unnest($1::text[], $2::text[], $3::text[]) as t(s, p, v) cross join lateral (
         select ctid from ${table} where scope = s and package = p and version = v ${only} offset 0) as found))`,
    columnsOf(versions),
  )
}
