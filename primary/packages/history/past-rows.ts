/**
 * The past of one package in one repository. Rows are never overwritten, and each change to a package writes its row anew, so the indexes
 * of the rows lead to the package's entries in the log, however long that is.
 */
import type pg from 'pg'
import { decodeChange } from '../../../protocol/contract/log/entry.js'
import type { Manifest, VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import { clearestTag } from '../../../protocol/registry/catalogue/newest.js'
import type { LoggedChange } from '../../database/log/entries.js'
import { isDigest } from '../../events/sentence.js'

const ROWS = 'from record where kind = $1 and scope = $2 and name = $3'

export class PackagePast {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #format: Format | undefined
  readonly #scope: string
  readonly #name: string
  #tags: Promise<Map<string, string[]>> | undefined

  constructor(pool: Pick<pg.Pool, 'query'>, format: Format | undefined, scope: string, name: string) {
    this.#pool = pool
    this.#format = format
    this.#scope = scope
    this.#name = name
  }

  /** The newest changes below a log number, the newest first. */
  async changes(before: number, most: number): Promise<LoggedChange[]> {
    const { rows } = await this.#pool.query<{ number: string; body: Buffer }>(
      `select number, body from (
         (select since ${ROWS} and sub = '' and until is null and since < $4) union all
         (select since ${ROWS} and sub = '' and until is not null and since < $4 order by since desc limit $5)) as touched
       join log on number = since where body is not null order by number desc limit $5`,
      ['package', this.#scope, this.#name, before, most],
    )
    return rows.map(({ number, body }) => ({ number: Number(number), change: decodeChange(body) }))
  }

  /** A version as it was after the change with this number, also if it had been removed by then. */
  async version(version: string, number: number): Promise<VersionRecord | undefined> {
    return this.#row<VersionRecord>('version', version, number)
  }

  /** The version that a tag named after the change with this number. */
  async tagged(tag: string, number: number): Promise<string | undefined> {
    return (await this.#row<{ version: string }>('tag', tag, number))?.version
  }

  /** Returns the display name of a version. For an image, this is the clearest tag that it ever had, or else its digest. */
  async labelOf({ version, meta }: Pick<Manifest, 'version' | 'meta'>): Promise<string> {
    const own = this.#format?.grammar?.version?.(meta) ?? version
    if (!isDigest(own)) return own
    this.#tags ??= this.#tagsByVersion()
    return clearestTag((await this.#tags).get(version) ?? []) ?? version
  }

  async #tagsByVersion(): Promise<Map<string, string[]>> {
    const { rows } = await this.#pool.query<{ sub: string; value: string }>(
      `select sub, value ${ROWS} and until is null union all select sub, value ${ROWS} and until is not null order by sub`,
      ['tag', this.#scope, this.#name],
    )
    const tags = new Map<string, string[]>()
    for (const { sub, value } of rows) {
      const { version } = JSON.parse(value) as { version: string }
      const own = tags.get(version)
      if (own) own.push(sub)
      else tags.set(version, [sub])
    }
    return tags
  }

  async #row<T>(kind: 'version' | 'tag', sub: string, number: number): Promise<T | undefined> {
    const { rows } = await this.#pool.query<{ value: string }>({
      name: 'row_as_of',
      text: `(select value ${ROWS} and sub = $4 and until is null and since <= $5) union all
             (select value ${ROWS} and sub = $4 and until > $5 and since <= $5 order by since desc limit 1)`,
      values: [kind, this.#scope, this.#name, sub, number],
    })
    return rows[0] && (JSON.parse(rows[0].value) as T)
  }
}
