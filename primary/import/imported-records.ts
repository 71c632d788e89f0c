/**
 * Distinguishes imported records from those that people made here. The answer comes from the log, so it is right even if the journal lags
 * behind.
 */
import type { ImportParts } from './parts.js'

export class ImportedRecords {
  readonly #db: Pick<ImportParts['pool'], 'query'>
  readonly #scope: string
  readonly #name: string | undefined

  /** Without a name, what any import has written counts. */
  constructor(db: Pick<ImportParts['pool'], 'query'>, scope: string, importName?: string) {
    this.#db = db
    this.#scope = scope
    this.#name = importName
  }

  /** Whether this import has written all of these files. */
  hasFiles(paths: readonly string[]): Promise<boolean> {
    return this.#has('file', paths, '')
  }

  /** Whether this import was the last to set the tag. */
  hasTag(name: string, tag: string): Promise<boolean> {
    return this.#has('tag', [name], tag)
  }

  /** Whether this import was the last to change anything in the package. */
  hasPackage(name: string): Promise<boolean> {
    return this.#has('package', [name], '')
  }

  async #has(kind: 'file' | 'tag' | 'package', names: readonly string[], sub: string): Promise<boolean> {
    // The subqueries make the planner look each row up by its key, as in `IS_FILE_BY_KEY`.
    const { rowCount } = await this.#db.query(
      `select from record where kind = (select $1::text) and scope = $2 and name = any($3) and sub = $4 and until is null
         and coalesce(position($5 in (select body from log where number = since)), 0) = 0 limit 1`,
      [kind, this.#scope, names, sub, markInLog(this.#name)],
    )
    return rowCount === 0
  }
}

/**
 * Returns the bytes that occur in each change of the import. Users' text cannot contain them, since JSON escapes its quotes. Without a
 * name, they match any import.
 */
export function markInLog(importName?: string): Buffer {
  return Buffer.from(`"imported":{"name":${importName === undefined ? '' : JSON.stringify(importName)}`)
}
