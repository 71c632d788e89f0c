/**
 * Remembers facts about documents of upstreams: the validators (ETag, Last-Modified) for conditional requests, and the URLs of
 * files. It never leaves the primary.
 */
import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'

export interface UpstreamDocument {
  /** The upstream that it was fetched from. */
  upstream: string
  etag: string | undefined
  /** Last-Modified, as it was sent. */
  modified: string | undefined
  /** URLs of files by path, without those that are at their path below the upstream's address. */
  urls: Record<string, string>
}

export interface Documents {
  get(scope: string, name: string): Promise<UpstreamDocument | undefined>
  put(scope: string, name: string, document: UpstreamDocument): Promise<void>
}

/** undefined as well for a document of an upstream that the repository had before. */
export async function documentOf(
  documents: Pick<Documents, 'get'>,
  { scope, upstream }: RepositoryRecord,
  name: string,
): Promise<UpstreamDocument | undefined> {
  const document = await documents.get(scope, name)
  return document?.upstream === upstream ? document : undefined
}

export class PostgresDocuments implements Documents {
  readonly #pool: Pick<pg.Pool, 'query'>

  constructor(pool: Pick<pg.Pool, 'query'>) {
    this.#pool = pool
  }

  async get(scope: string, name: string): Promise<UpstreamDocument | undefined> {
    type Row = { upstream: string; etag: string | null; modified: string | null; urls: string }
    const { rows } = await this.#pool.query<Row>({
      name: 'upstream_document_get',
      text: 'select upstream, etag, modified, urls from upstream_document where scope = $1 and name = $2',
      values: [scope, name],
    })
    const row = rows[0]
    if (!row) return undefined
    const urls = JSON.parse(row.urls) as Record<string, string>
    return { upstream: row.upstream, etag: row.etag ?? undefined, modified: row.modified ?? undefined, urls }
  }

  async put(scope: string, name: string, { upstream, etag, modified, urls }: UpstreamDocument): Promise<void> {
    await this.#pool.query({
      name: 'upstream_document_put',
      text: `insert into upstream_document (scope, name, upstream, etag, modified, urls) values ($1, $2, $3, $4, $5, $6)
             on conflict (scope, name) do update set upstream = $3, etag = $4, modified = $5, urls = $6`,
      values: [scope, name, upstream, etag ?? null, modified ?? null, JSON.stringify(urls)],
    })
  }
}
