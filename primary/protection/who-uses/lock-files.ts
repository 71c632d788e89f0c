/**
 * Lock files that people have saved, as the versions that they name. A later file of the same owner and name replaces the earlier one.
 * lock-file-rights.ts says whose they are.
 */
import type pg from 'pg'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import { canonicalName } from '../../../protocol/registry/advisories/affects.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pastLimit } from '../../../protocol/runtime/reading/budget.js'
import { inTransaction } from '../../database/postgres/transaction.js'
import { isStorable } from './dependency-table.js'

export interface SavedLockFile {
  id: string
  /** The repository from which its packages are installed. */
  scope: string
  /** Name of the user who saved it. */
  owner: string
  name: string
  project: string | null
  savedAt: Date
  /** The scopes of the token that saved it. Empty: they are not known. */
  scopes: string[]
}

const COLUMNS = 'id, scope, owner, name, project, saved_at as "savedAt", scopes'
const MOST_PER_OWNER = 1000
const MOST_VERSIONS = 50_000

export class SavedLockFiles {
  readonly #pool: pg.Pool
  readonly #onAdded: (keys: string[]) => void

  constructor(pool: pg.Pool, onAdded: (keys: string[]) => void) {
    this.#pool = pool
    this.#onAdded = onAdded
  }

  /** `ownerSince`: when the owner's account was created. Throws `too_large`. */
  async save(
    { ownerSince, ...file }: Omit<SavedLockFile, 'id'> & { ownerSince: string },
    format: Format,
    locked: readonly VersionKey[],
  ): Promise<SavedLockFile> {
    if (locked.length > MOST_VERSIONS) throw pastLimit('The lock file', MOST_VERSIONS, 'versions')
    const entries = locked
      .map((one) => ({ key: packageKey(format.name, canonicalName(format, one.package)), version: one.version }))
      .filter(({ key, version }) => isStorable(key) && isStorable(version))
    const keys = entries.map(({ key }) => key)
    const id = await inTransaction(this.#pool, async (client) => {
      // The files of an earlier account of that name stay with their projects. They are neither replaced nor counted.
      await client.query('update lock_file set owner = $3 where owner = $1 and saved_at < $2', [
        file.owner,
        ownerSince,
        `${file.owner} (before ${ownerSince})`,
      ])
      const { rows } = await client.query<{ id: string; others: string }>(
        `insert into lock_file (scope, owner, name, project, saved_at, scopes) values ($1, $2, $3, $4, $5, $6)
         on conflict (scope, owner, name) do update set project = excluded.project, saved_at = excluded.saved_at, scopes = excluded.scopes
         returning id, (select count(*) from lock_file where owner = $2 and (scope, name) <> ($1, $3)) as others`,
        [file.scope, file.owner, file.name, file.project, file.savedAt, file.scopes],
      )
      if (Number(rows[0]?.others) >= MOST_PER_OWNER)
        throw new RegistryError('too_large', `You have saved ${MOST_PER_OWNER} lock files; remove some first`)
      await client.query('delete from lock_entry where lock_file = $1', [rows[0]?.id])
      await client.query(
        'insert into lock_entry select $1, * from unnest($2::text[], $3::text[]) on conflict do nothing',
        [rows[0]?.id, keys, entries.map(({ version }) => version)],
      )
      return rows[0]?.id ?? ''
    })
    this.#onAdded(keys)
    return { id, ...file }
  }

  async all(): Promise<SavedLockFile[]> {
    return (await this.#pool.query<SavedLockFile>(`select ${COLUMNS} from lock_file order by id`)).rows
  }

  async find({
    scope,
    owner,
    name,
  }: Pick<SavedLockFile, 'scope' | 'owner' | 'name'>): Promise<SavedLockFile | undefined> {
    const text = `select ${COLUMNS} from lock_file where scope = $1 and owner = $2 and name = $3`
    return (await this.#pool.query<SavedLockFile>(text, [scope, owner, name])).rows[0]
  }

  async remove(id: string): Promise<void> {
    await this.#pool.query('delete from lock_file where id = $1', [id])
  }

  /** The entries about some packages (`packageKey`), each with its file. */
  async naming(keys: readonly string[]): Promise<(SavedLockFile & { key: string; version: string })[]> {
    const { rows } = await this.#pool.query<SavedLockFile & { key: string; version: string }>(
      `select ${COLUMNS}, key, version from lock_entry join lock_file on id = lock_file where key = any($1) order by name, id`,
      [keys],
    )
    return rows
  }
}
