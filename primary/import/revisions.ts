/**
 * Makes one commit for each revision whose files have changed (`ImportSupport.revisions`), so that clients never get half of one. Copying
 * stores the bytes and leaves a note in the journal, which stays until the commit is made. An interrupted round therefore loses no commit.
 */

import type { RevisionSupport } from '../../protocol/format/imported-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Destination } from './destination.js'
import { IS_OPEN, type ItemState, type Journal } from './journal.js'
import { FORCE_DELETIONS } from './listing.js'
import type { ImportParts } from './parts.js'
import type { SourceItem } from './source.js'

/** The journal is searched for this sentence, so its wording must stay. */
export const AWAITS_COMMIT = 'It waits for the other files of its revision'
const IS_CHANGED = `(state = 'gone' or state = 'done' and reason like '%${AWAITS_COMMIT}%')`
/** Such a file holds up its revision, since a commit would mix it with the files of a newer one. */
const MAY_BE_DELETED = `(state = 'kept' and reason like '%${FORCE_DELETIONS}')`

interface RevisionRow {
  id: string
  path: string
  state: ItemState
  item: string
  recorded: string | null
  is_changed: boolean | null
}

export interface RevisionParts {
  pool: ImportParts['pool']
  destination: Destination
  journal: Journal
  revisions: RevisionSupport
}

/** Returns the number of files that the commits have deleted. */
export async function commitRevisions(parts: RevisionParts): Promise<number> {
  const { pool, journal, revisions, destination } = parts
  const { rows: groups } = await pool.query<{ item_group: string }>(
    `select distinct item_group from import_item where repository = $1 and ${IS_OPEN} and ${IS_CHANGED}`,
    [journal.head.id],
  )
  let deleted = 0
  for (const { item_group: group } of groups) {
    const { rows } = await pool.query<RevisionRow>(
      `select id, path, state, item, recorded, ${IS_CHANGED} as is_changed from import_item
       where repository = $1 and item_group = $2 and (state not in ('refused', 'kept') or ${MAY_BE_DELETED}) order by turn`,
      [journal.head.id, group],
    )
    const folders = new Set(rows.filter((row) => row.is_changed).map(({ path }) => revisions.folderOf(path)))
    for (const folder of folders) {
      destination.signal.throwIfAborted()
      const files = rows.filter(({ path }) => path.startsWith(folder))
      deleted += await commitAndSettle(parts, folder, files)
    }
  }
  return deleted
}

async function commitAndSettle(parts: RevisionParts, folder: string, rows: readonly RevisionRow[]): Promise<number> {
  const { pool, journal } = parts
  const changed = rows.filter((row) => row.is_changed).map(({ id }) => id)
  const change = (statement: string, state: ItemState, ...values: string[]) =>
    pool.query(`${statement} where repository = $1 and id = any($2) and state = $3`, [
      journal.head.id,
      changed,
      state,
      ...values,
    ])
  try {
    const notes = await commit(parts, folder, rows)
    const reason = `nullif(trim(both '; ' from replace(reason, $4, $5)), '')`
    await change(`update import_item set reason = ${reason}`, 'done', AWAITS_COMMIT, notes.join('; '))
    return (await change('delete from import_item', 'gone')).rowCount ?? 0
  } catch (error) {
    if (!(error instanceof RegistryError) || error.kind === 'unavailable') throw error
    const reason = `Its revision was not committed: ${error.message}`
    // Bytes that no commit names are soon removed, so the next round must not rely on them.
    await change(`update import_item set state = 'failed', copied = null, reason = $4`, 'done', reason)
    await change('update import_item set reason = $4', 'gone', `The source has deleted it. ${reason}`)
    return 0
  }
}

/** The commit gets the date of its newest file. Returns notes for the report. */
async function commit(parts: RevisionParts, folder: string, rows: readonly RevisionRow[]): Promise<string[]> {
  const { destination, revisions } = parts
  const listed = rows.filter(({ state }) => state !== 'gone')
  if (listed.length > 0) await requireListing(parts)
  const files = new Map<string, string>()
  for (const row of listed) files.set(row.path.slice(folder.length), await digestOf(destination, row))
  const deleted = rows.filter(({ state }) => state === 'gone').map(({ path }) => path.slice(folder.length))
  const newest = listed.findLast((row) => row.is_changed)
  const { send, ledger } = destination.session(undefined, newest && (JSON.parse(newest.item) as SourceItem).publishedAt)
  await send(revisions.commit(folder, files, deleted))
  return [...ledger.waived, ...ledger.notes]
}

/** A listing that broke off may have left out files of any revision. `journal.head` was read before the listing. */
async function requireListing({ pool, journal }: RevisionParts): Promise<void> {
  const text = 'select from import_repository where id = $1 and problem is not null'
  if ((await pool.query(text, [journal.head.id])).rows.length > 0)
    throw new RegistryError('upstream', 'the source could not list all files')
}

async function digestOf({ repository, target }: Destination, row: RevisionRow): Promise<string> {
  const { path, state, recorded, is_changed: isChanged } = row
  if (state === 'kept') throw new RegistryError('missing', `the source no longer lists ${path}`)
  if (state === 'done' && recorded !== null) {
    // In a round that takes days, upkeep removes the bytes that wait. The commit brings them back.
    const file = (await repository.file(recorded)) ?? (isChanged && (await target.restorable(recorded)))
    if (file) return file.digest
  }
  throw new RegistryError('missing', `${path} ${state === 'failed' ? 'has not come' : 'was removed here'}`)
}
