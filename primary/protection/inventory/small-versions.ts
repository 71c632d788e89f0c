/**
 * The short way through the queue, for the usual publish: a small package with nothing else inside. Queries and commits cost several times
 * as much as reading such a package, so many versions share them. A version that has a finding or a gap, or cannot be read, stays in the
 * queue, and is then read by itself (reading-task.ts). Its files are not unpacked again for that.
 */
import type pg from 'pg'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import { workerTask } from '../../jobs/workers/task.js'
import { versionFiles } from '../../packages/repositories/version-files.js'
import { columnsOf, type SubjectKey } from '../advisories/subject-table.js'
import { type ChosenFiles, chosenAmong } from './file-choice.js'
import { LayerStore } from './layer-store.js'
import { forgetContents } from './queueing.js'
import { readVersion, type VersionInventoryParts } from './version-inventory.js'

interface SmallVersionsParts extends VersionInventoryParts {
  pool: pg.Pool
  layers: LayerStore
  ending: AbortSignal
}

type TicketedVersion = SubjectKey & { ticket: string }

interface SmallVersion {
  queued: TicketedVersion
  record: VersionRecord
  chosen: ChosenFiles
}

/** The limits for all files of a version together. */
const SMALL_BYTES = 1024 * 1024
const FEW_FILES = 20

/** Returns the tickets of the versions that need no further reading. */
export const smallVersionsTask = workerTask<TicketedVersion[], string[]>({
  name: 'read-small-contents',
  run: (versions, context) => {
    const { pool, formats, registry, signal: ending } = context
    const layers = new LayerStore({ pool, formats, ending })
    return readSmallVersions({ ...context, layers, ending, recorded: registry.recorded.bind(registry) }, versions)
  },
})

async function readSmallVersions(parts: SmallVersionsParts, all: readonly TicketedVersion[]): Promise<string[]> {
  const small: SmallVersion[] = []
  for (const [scope, queued] of Map.groupBy(all, ({ scope }) => scope))
    small.push(...(await smallAmong(parts, scope, queued)))
  if (small.length === 0) return []
  const blobs = small.flatMap(({ chosen }) =>
    chosen.files.map(({ file, name }) => ({ digest: file.digest, role: { name } })),
  )
  const empty = await parts.layers.together(blobs, async (layers) => {
    const reading = { ...parts, layers }
    const found: TicketedVersion[] = []
    for (const { queued, ...known } of small) {
      parts.ending.throwIfAborted()
      // The second attempt reports an error.
      const read = await readVersion(reading, queued, { unread: '', known }).catch(() => undefined)
      if (read?.packages.length === 0 && read.gaps.length === 0) found.push(queued)
    }
    return found
  })
  if (empty.length > 0) await inTransaction(parts.pool, (client) => dequeue(client, empty))
  return empty.map(({ ticket }) => ticket)
}

async function smallAmong(
  parts: SmallVersionsParts,
  scope: string,
  versions: readonly TicketedVersion[],
): Promise<SmallVersion[]> {
  const repository = parts.metadata.scope(scope)
  const format = parts.formats.find(({ name }) => name === repository?.format)
  if (repository?.type !== 'local' || !format || format.images || format.parts?.composition?.treeOf) return []
  const held = parts.recorded(repository).held()
  const records = await Promise.all(versions.map((one) => held.recorded(one.package, one.version).catch(ignoreRefusal)))
  const small = versions.flatMap((queued, i) => {
    const record = records[i]
    return record && isSmall(format, record) ? { queued, record } : []
  })
  const files = await versionFiles(
    parts,
    { repository, format },
    small.map(({ record }) => record),
  )
  return Promise.all(small.map(async (one, i) => ({ ...one, chosen: await chosenAmong(parts.formats, files[i]) })))
}

/** The record does not tell the size of a version that has a folder. */
function isSmall(format: Format, record: VersionRecord): boolean {
  if (record.files.length > FEW_FILES || format.versionFolder?.(record)) return false
  return record.files.reduce((sum, file) => sum + ('offered' in file ? 0 : file.size), 0) <= SMALL_BYTES
}

/** A version that was queued again meanwhile has another ticket, and stays. */
async function dequeue(client: pg.PoolClient, versions: readonly TicketedVersion[]): Promise<void> {
  const { rows } = await client.query<SubjectKey>({
    name: 'inventory_dequeue',
    // One look-up for each version: a join's plan would depend on what the planner believes about the table's size.
    text: `delete from unread_image where ticket = any($4::bigint[]) and ctid = any(array(
             select found.ctid from unnest($1::text[], $2::text[], $3::text[]) as t(s, p, v) cross join lateral (
               select ctid from unread_image where scope = s and package = p and version = v offset 0) as found))
           returning scope, package, version`,
    values: [...columnsOf(versions), versions.map(({ ticket }) => ticket)],
  })
  await forgetContents(client, rows)
}
