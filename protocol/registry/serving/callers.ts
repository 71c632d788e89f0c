/** Identifies who sends a request, by whatever way of sending credentials its format knows. */

import type { Principal } from '../../contract/records/principal.js'
import { BUILD_STEP_HEADER } from '../../contract/wire/build-step.js'
import { commonCredentials, type Format } from '../../format/format.js'
import { type HttpRequest, isRead } from '../../http/request.js'
import { RegistryError } from '../../runtime/errors.js'
import { parseCredentials } from '../access/credentials.js'
import type { Gate } from '../access/gate.js'
import { hasUrlSignature, type SignedUrls } from '../access/signed-urls.js'
import type { RequestTarget } from './resolver.js'

export class Callers {
  readonly #access: Gate
  readonly #formats: readonly Format[]
  readonly #isPrimaryReachable: () => boolean
  readonly #signedUrls: SignedUrls | undefined

  /** `isPrimaryReachable`: always false at the primary itself. */
  constructor(access: Gate, formats: readonly Format[], isPrimaryReachable: () => boolean, signedUrls?: SignedUrls) {
    this.#signedUrls = signedUrls
    this.#access = access
    this.#formats = formats
    this.#isPrimaryReachable = isPrimaryReachable
  }

  /** `format`: the one that the address names, if it names one. Throws `unauthenticated`. */
  authenticate(request: HttpRequest, format: Format | undefined): Principal | Promise<Principal> {
    const credentials = this.credentials(request, format)
    if (credentials === undefined) return this.#access.anonymous
    // Known credentials seldom need the client's address, which is slow to get.
    return this.#access.known(credentials, request) ?? this.#access.authenticate(credentials, request.remote)
  }

  /**
   * undefined: the token is unknown here, and the primary may know it. A log-in brings its own password; the credentials beside it are
   * often those that it replaces, so they count only if they are valid. Throws `unauthenticated`.
   */
  async identify(
    request: HttpRequest,
    format: Format | undefined,
    isLogin: () => boolean,
  ): Promise<Principal | undefined> {
    try {
      return await this.authenticate(request, format)
    } catch (error) {
      if (!(error instanceof RegistryError) || error.kind !== 'unauthenticated') throw error
      if (this.mayPrimaryKnowMore(request, format) && !this.#isPassword(request, format)) return undefined
      if (isLogin()) return this.#access.anonymous
      throw error
    }
  }

  /** The refusal for a token of the registry that this one has replaced. `error`: what `identify` has thrown. */
  refusalOfOldToken(error: unknown, request: HttpRequest, format: Format | undefined): RegistryError | undefined {
    // An imported token that has expired has a code of its own.
    if (!(error instanceof RegistryError) || error.code !== 'unauthenticated') return undefined
    const token = /^Bearer +(\S+)$/i.exec(this.credentials(request, format) ?? '')?.[1]
    const advice = token && this.#formats.map((each) => each.oldTokenAdvice?.(token)).find(Boolean)
    return advice ? new RegistryError('unauthenticated', advice) : undefined
  }

  /** The principal that the request's URL was signed for, if it was. Throws `unauthenticated`. */
  async bySignedUrl(request: HttpRequest, { record, path }: RequestTarget): Promise<Principal | undefined> {
    const method = isRead(request) ? 'GET' : request.method
    if (!hasUrlSignature(request) || (method !== 'GET' && method !== 'PUT')) return undefined
    return this.#signedUrls?.principalOf(request.query, { method, repository: record, path: path.slice(1) })
  }

  /** At a node: the primary may have heard of a token or a right that has not arrived here yet. */
  mayPrimaryKnowMore(request: HttpRequest, format: Format | undefined): boolean {
    return this.#isPrimaryReachable() && !isRead(request) && this.credentials(request, format) !== undefined
  }

  /** Without a format any way of sending credentials is accepted: accepting one does not reveal what the address holds. */
  credentials(request: HttpRequest, format: Format | undefined): string | undefined {
    const formats = format ? [format] : this.#formats
    const own = formats.map((each) => each.credentials?.(request)).find((each) => each !== undefined)
    return own ?? commonCredentials(request)
  }

  /** Passwords are checked by the primary, which has just refused this one. */
  #isPassword(request: HttpRequest, format: Format | undefined): boolean {
    return parseCredentials(this.credentials(request, format) ?? '').kind === 'password'
  }
}

/** The principal of a request that may publish. */
export function inBuildStep(principal: Principal, { headers }: Pick<HttpRequest, 'headers'>): Principal {
  const buildStep = headers.get(BUILD_STEP_HEADER)
  return buildStep === undefined ? principal : { ...principal, buildStep }
}
