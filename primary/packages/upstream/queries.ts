/**
 * Sends the queries of formats, such as searches and audits, to upstreams, and reads the answers whole. The client's guard, budget and
 * deadlines hold for them too. Credentials go to the upstream's own origin only. While the upstream is unavailable, its mirrors are tried.
 */

import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { UpstreamAnswer, UpstreamQuestion } from '../../../protocol/format/consult.js'
import type { Format } from '../../../protocol/format/format.js'
import type { UpstreamGateway } from '../../../protocol/registry/serving/upstream-questions.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { sourceScope } from '../../../protocol/stores/snapshots/snapshot.js'
import { folderOf, requestedUrl } from './addresses.js'
import type { AnnouncedFiles } from './announced-files.js'
import { quotaOf } from './budget.js'
import type { UpstreamClient } from './client.js'
import type { UpstreamCredentials } from './credentials.js'
import { ANSWER_MS, readDocument } from './document.js'
import { UpstreamLogins } from './logins.js'

export interface UpstreamQueriesParts {
  formats: readonly Format[]
  client: Pick<UpstreamClient, 'get'>
  credentials: Pick<UpstreamCredentials, 'authorization' | 'headers'>
  recorded: UpstreamGateway['recorded']
  announced: Pick<AnnouncedFiles, 'note'>
}

const MAX_ANSWER_BYTES = 32 * 1024 * 1024

export class UpstreamQueries implements UpstreamGateway {
  readonly #parts: UpstreamQueriesParts
  readonly #logins: UpstreamLogins

  constructor(parts: UpstreamQueriesParts) {
    this.#parts = parts
    this.#logins = new UpstreamLogins(parts.client)
  }

  get recorded(): UpstreamGateway['recorded'] {
    return this.#parts.recorded
  }

  async ask(repository: RepositoryRecord, question: UpstreamQuestion, signal: AbortSignal): Promise<UpstreamAnswer> {
    const { upstream, mirrors = [], key } = repository
    if (upstream === undefined) throw new RegistryError('unavailable', `${key} has no upstream`)
    let unavailable: unknown
    for (const address of [upstream, ...mirrors]) {
      try {
        return await this.#askAt(address, repository, question, signal)
      } catch (error) {
        if (!(error instanceof RegistryError && error.kind === 'unavailable')) throw error
        unavailable ??= error
      }
    }
    throw unavailable
  }

  async #askAt(
    address: string,
    repository: RepositoryRecord,
    { path, headers, body, repeatsPost }: UpstreamQuestion,
    signal: AbortSignal,
  ): Promise<UpstreamAnswer> {
    const { credentials, formats } = this.#parts
    const format = formats.find(({ name }) => name === repository.format)
    const entry = format?.upstream?.entry
    const url = requestedUrl(new URL(path, folderOf(address, entry)), address, entry)
    const scope = sourceScope(repository)
    const authorization = await credentials.authorization(scope, url.origin)
    const own = await credentials.headers(scope, url.origin)
    const options = {
      headers: { 'accept-encoding': 'gzip', ...headers },
      authorization,
      own,
      quota: quotaOf('questions', { authorization, own }),
      upstream: address,
      body,
      repeatsPost,
      signal,
    }
    const reply = await this.#logins.get(url, options, format)
    return {
      status: reply.status,
      headers: reply.headers,
      body: await readDocument(reply, MAX_ANSWER_BYTES, ANSWER_MS),
      announce: (path, file) => this.#parts.announced.note(repository, path, file),
    }
  }
}

/** Finds out with one query which names are packages or listings of which scopes. */
export function findRecorded(pool: Pick<pg.Pool, 'query'>): UpstreamGateway['recorded'] {
  return async (scopes, names) => {
    const { rows } = await pool.query<{ scope: string; name: string }>({
      name: 'row_recorded',
      text: `select distinct scope, name from record
             where kind in ('package', 'listing') and scope = any($1) and name = any($2) and until is null`,
      values: [scopes, names],
    })
    return rows
  }
}
