/** Calls endpoints by name in this process. The calls pass through REST itself, with its access checks, schemas and audit trail. */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import { ArrivedBody } from '../../../protocol/http/body.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import type { ApiEndpoint } from '../../../protocol/rest/api/endpoint.js'
import { type Api, type ApiOptions, serveApi } from '../../../protocol/rest/api/serve.js'
import type { FieldValues, OperationCall } from '../../../protocol/rest/resources/section.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

/** On whose behalf a configuration is read or applied. */
export interface Applicant extends Pick<HttpRequest, 'id' | 'remote' | 'origin' | 'prefix' | 'signal'> {
  principal: Principal
}

export class Operations {
  readonly #endpoints: ReadonlyMap<string, ApiEndpoint>
  readonly #api: Api
  readonly #applicant: Applicant

  constructor(endpoints: readonly ApiEndpoint[], options: ApiOptions, applicant: Applicant) {
    this.#endpoints = new Map(endpoints.map((one) => [one.name, one]))
    this.#api = serveApi(endpoints, options)
    this.#applicant = applicant
  }

  endpoint(name: string): ApiEndpoint {
    const found = this.#endpoints.get(name)
    if (!found) throw new Error(`There is no operation ${name}`)
    return found
  }

  /** Removing something that is gone already succeeds. `requireUnchanged` runs first, and again in the handlers that can make it atomic. */
  async change(call: OperationCall, requireUnchanged?: () => Promise<void>): Promise<void> {
    try {
      await requireUnchanged?.()
      await this.#send(call, '', requireUnchanged)
    } catch (error) {
      const isGone = error instanceof RegistryError && error.kind === 'missing'
      if (!isGone || this.endpoint(call.operation).method !== 'DELETE') throw error
    }
  }

  async read(operation: string): Promise<FieldValues[]> {
    const query = new URLSearchParams(this.endpoint(operation).query?.shape.limit ? { limit: '1000' } : {})
    const all: FieldValues[] = []
    for (;;) {
      const page: FieldValues = Object(await this.#send({ operation }, query.toString()))
      if (!Array.isArray(page.items)) return [page]
      all.push(...page.items)
      if (typeof page.next !== 'string') return all
      query.set('after', page.next)
    }
  }

  async #send(
    { operation, params = {}, body = '' }: OperationCall,
    query = '',
    requireUnchanged?: () => Promise<void>,
  ): Promise<unknown> {
    const { principal, id, remote, origin, prefix, signal } = this.#applicant
    signal.throwIfAborted()
    const { method, path: pattern } = this.endpoint(operation)
    const path = filledPath(pattern, params)
    const bytes = Buffer.from(typeof body === 'string' ? body : JSON.stringify(body))
    const request = {
      id,
      remote,
      origin,
      prefix,
      signal,
      method,
      path,
      query,
      headers: new Map(),
      length: bytes.length,
      body: new ArrivedBody(bytes),
      requireUnchanged,
    }
    // A slash in a name would lead to another endpoint, except in that of a project's group.
    const hasSlash = !pattern.includes('*') && !pattern.endsWith('}/groups/{name}') && path.includes('%2F')
    const reply = hasSlash ? undefined : await this.#api(request, principal, true)
    if (!reply || reply.status >= 400) throw new RegistryError('invalid', 'This cannot be a name here')
    return reply.value
  }
}

export function filledPath(pattern: string, values: FieldValues): string {
  return pattern.replace(/\{(\w+)\*?\}/g, (_, name: string) =>
    encodeURIComponent(String(values[name]).replace(/\p{Cs}/gu, '?')),
  )
}
