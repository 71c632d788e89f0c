/**
 * Log-in with SAML 2.0 (web browser SSO and single logout profiles). Outgoing messages are signed. Incoming messages are
 * trusted only as far as they are signed, addressed to this registry, current, not used before, and requested by this browser.
 * All invalid messages get the same answer; the audit trail records the reason.
 */

import { generateServiceProviderMetadata, SAML } from '@node-saml/node-saml'
import { readForm } from '../../../../protocol/http/body.js'
import { clientOf } from '../../../../protocol/http/reading-client.js'
import { empty, type Reply } from '../../../../protocol/http/reply.js'
import { type HttpRequest, siteUrl } from '../../../../protocol/http/request.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { certificateExpiry, type Expiry } from '../expiry.js'
import { forwardingPage } from '../forwarding-page.js'
import { type LoginAttempt, LoginAttempts } from '../login-attempts.js'
import type { IdentityProvider, ProviderKind, ProviderParts, ProviderRoute } from '../provider.js'
import { sessionToLogOut } from '../provider-logout.js'
import { signIn } from '../sign-in.js'
import { identityOf } from './identity.js'
import { OwnKeys } from './keys.js'
import { type LogoutRequest, logoutInQuery } from './logout.js'
import { MAX_FORM_BYTES, readSamlLogout, readSamlResponse } from './messages.reader.js'
import { type SamlEndpoints, SamlMetadata } from './metadata.js'
import type { NameId } from './response.js'
import { type SamlSettings, samlSettings, wantsEncryption } from './settings.js'

export const saml: ProviderKind<SamlSettings> = {
  kind: 'saml',
  settings: samlSettings,
  secrets: [],
  realm: ({ issuer }) => issuer,
  check: async (settings, parts) => {
    await new SamlMetadata(settings, parts).provider()
  },
  open: (key, settings, parts) => new SamlProvider(key, settings, parts),
}

/** The provider's session id, as stored with console sessions. */
type ProviderSession = NameId & { sessionIndex: string }

const MAX_REASON_CHARACTERS = 200
const FORMATS = {
  persistent: 'urn:oasis:names:tc:SAML:2.0:nameid-format:persistent',
  emailAddress: 'urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress',
  unspecified: null,
}
/** The library needs no cache: the browser keeps the state, and Postgres records used ids. */
const NOTHING_KEPT = { saveAsync: async () => null, getAsync: async () => null, removeAsync: async () => null }

class SamlProvider implements IdentityProvider {
  readonly routes: Readonly<Record<string, ProviderRoute>>
  readonly #key: string
  readonly #settings: SamlSettings
  readonly #parts: ProviderParts
  readonly #metadata: SamlMetadata
  readonly #keys: OwnKeys
  readonly #trips: LoginAttempts

  constructor(key: string, settings: SamlSettings, parts: ProviderParts) {
    this.#key = key
    this.#settings = settings
    this.#parts = parts
    this.#metadata = new SamlMetadata(settings, parts)
    this.#keys = new OwnKeys(key, parts)
    this.#trips = new LoginAttempts({ provider: key, posted: true, ...parts })
    this.routes = {
      'GET start': (request) => this.#start(request),
      'GET metadata': (request) => this.#describe(request),
      'POST callback': (request) => this.#callback(request),
      'GET logout': (request) => this.#logout(request),
      'GET slo': (request) => this.#singleLogout(request, new URLSearchParams(request.query), true),
      'POST slo': async (request) => this.#singleLogout(request, await readForm(request), false),
    }
  }

  async expiries(): Promise<Expiry[]> {
    const { certificates, validUntil } = await this.#metadata.provider()
    const { certificate } = await this.#keys.get()
    // Metadata with a URL renews itself.
    const isPasted = this.#settings.metadata !== undefined && validUntil !== undefined
    return [
      ...certificateExpiry('Certificate that the identity provider signs with', certificates),
      ...certificateExpiry('Certificate of this registry', [certificate]),
      ...(isPasted ? [{ credential: 'Metadata of the identity provider', until: validUntil }] : []),
    ]
  }

  async #start(request: HttpRequest): Promise<Reply> {
    const { trip, setCookie } = this.#trips.begin(request)
    const client = await this.#client(request, await this.#metadata.provider(), requestId(trip))
    const location = await client.getAuthorizeUrlAsync('', undefined, {})
    return empty(303, { location, 'set-cookie': setCookie, 'cache-control': 'no-store' })
  }

  async #describe(request: HttpRequest): Promise<Reply> {
    const { privateKey, certificate } = await this.#keys.get()
    const metadata = generateServiceProviderMetadata({
      issuer: this.#entityId(request),
      callbackUrl: this.#address(request, 'callback'),
      logoutCallbackUrl: this.#address(request, 'slo'),
      identifierFormat: FORMATS[this.#settings.name_id_format],
      wantAssertionsSigned: true,
      privateKey,
      publicCerts: certificate,
      ...(wantsEncryption(this.#settings) && { decryptionPvk: privateKey, decryptionCert: certificate }),
    })
    return { status: 200, headers: { 'content-type': 'application/samlmetadata+xml' }, body: metadata }
  }

  /** RelayState is ignored: the path to open next is stored in the browser's own cookie. */
  async #callback(request: HttpRequest): Promise<Reply> {
    const form = await readForm(request, MAX_FORM_BYTES)
    const trip = this.#trips.current(request)
    // Checked first, because the following steps are expensive.
    if (!trip && !this.#settings.idp_initiated) throw await this.#refused(request, 'not begun in this browser')
    const { privateKey } = await this.#keys.get()
    const said = await this.#validated(request, async () => {
      const message = Buffer.from(form.get('SAMLResponse') ?? '')
      const expected = { ...this.#expected(request), requestId: trip && requestId(trip) }
      const found = await this.#verified((certificates) =>
        readSamlResponse(message, { keys: { certificates, privateKey }, expected }, clientOf(request)),
      )
      if (typeof found === 'string') throw new Error(found)
      return found
    })
    await this.#once(request, said)
    if (said.solicited && trip && !(await this.#trips.complete(trip)))
      throw await this.#refused(request, 'answered before')
    const session: ProviderSession = { ...said.nameId, sessionIndex: said.sessionIndex }
    const next = said.solicited && trip ? trip.next : '/'
    return signIn(this.#parts, identityOf(this.#key, said, this.#settings), request, next, JSON.stringify(session))
  }

  /** Ends the provider's session, if it supports that, after the user's session here has ended. */
  async #logout(request: HttpRequest): Promise<Reply> {
    const back = `${siteUrl(request)}/admin/login`
    const kept = sessionToLogOut(this.#parts, this.#key, request)
    const provider = await this.#metadata.provider()
    if (kept === undefined || !provider.logout) return forwardingPage(back)
    const { value, format, nameQualifier, spNameQualifier, sessionIndex } = JSON.parse(kept) as ProviderSession
    const client = await this.#client(request, provider)
    const of = {
      issuer: this.#settings.issuer,
      nameID: value,
      nameIDFormat: format,
      ...(nameQualifier && { nameQualifier }),
      ...(spNameQualifier && { spNameQualifier }),
      ...(sessionIndex && { sessionIndex }),
    }
    return forwardingPage(await client.getLogoutUrlAsync(of, '', {}))
  }

  /** The provider's answer to our own request changes nothing. Its own requests end sessions. */
  async #singleLogout(request: HttpRequest, message: URLSearchParams, isInQuery: boolean): Promise<Reply> {
    const back = `${siteUrl(request)}/admin/login`
    if (!message.has('SAMLRequest')) return empty(303, { location: back, 'cache-control': 'no-store' })
    const provider = await this.#metadata.provider()
    const at = { ...this.#expected(request), destination: this.#address(request, 'slo') }
    const logout = await this.#validated(request, () =>
      this.#verified(async (certificates) => {
        const expected = { ...at, certificates }
        return isInQuery
          ? logoutInQuery(request.query, expected)
          : readSamlLogout(Buffer.from(message.get('SAMLRequest') ?? ''), expected, clientOf(request))
      }),
    )
    await this.#once(request, logout)
    for (const user of await this.#usersToLogOut(logout)) {
      await this.#parts.endSessions(user)
      await this.#audit(request, user, 'ok', {})
    }
    if (!provider.logout) return empty(303, { location: back, 'cache-control': 'no-store' })
    const client = await this.#client(request, {
      ...provider,
      logout: { ...provider.logout, request: provider.logout.response },
    })
    const answered = { ID: logout.id } as Parameters<SAML['getLogoutResponseUrlAsync']>[0]
    const location = await client.getLogoutResponseUrlAsync(answered, message.get('RelayState') ?? '', {}, true)
    return empty(303, { location, 'cache-control': 'no-store' })
  }

  /** The users whose sessions the provider asks to end. */
  async #usersToLogOut({ nameId, sessionIndexes }: LogoutRequest): Promise<Set<string>> {
    const users = new Set<string>()
    for (const { user, providerSession } of await this.#parts.console.openedByProvider(this.#key)) {
      const { value, sessionIndex } = JSON.parse(providerSession) as ProviderSession
      const isMeant = sessionIndexes.length === 0 || sessionIndexes.includes(sessionIndex)
      if (value === nameId.value && isMeant) users.add(user)
    }
    return users
  }

  async #once(request: HttpRequest, { id, untilMs }: { id: string; untilMs: number }): Promise<void> {
    if (!(await this.#parts.once.use('saml', `${this.#settings.issuer}\0${id}`, untilMs)))
      throw await this.#refused(request, 'used before')
  }

  /** Reads a signed message, a second time if the provider has published other certificates meanwhile. */
  async #verified<T>(read: (certificates: readonly string[]) => Promise<T>): Promise<T> {
    const { certificates } = await this.#metadata.provider()
    try {
      return await read(certificates)
    } catch (error) {
      const renewed = await this.#metadata.renewed()
      if (renewed.certificates.join() === certificates.join()) throw error
      return read(renewed.certificates)
    }
  }

  async #validated<T>(request: HttpRequest, read: () => Promise<T>): Promise<T> {
    try {
      return await read()
    } catch (cause) {
      throw await this.#refused(request, cause instanceof Error ? cause.message : 'unknown', cause)
    }
  }

  /** Records the reason in the audit trail. The sender learns only that the message was refused. */
  async #refused(request: HttpRequest, reason: string, cause?: unknown): Promise<RegistryError> {
    await this.#audit(request, 'anonymous', 'saml_refused', { reason: reason.slice(0, MAX_REASON_CHARACTERS) })
    return new RegistryError('invalid', 'The message from the identity provider was not accepted; log in again', {
      code: 'saml_refused',
      cause,
    })
  }

  async #audit(request: HttpRequest, who: string, outcome: string, detail: object): Promise<void> {
    await this.#parts.audit({
      who,
      action: request.path.endsWith('/slo') ? 'console.logout' : 'console.login',
      subject: request.path,
      outcome,
      requestId: request.id,
      remote: request.remote,
      detail: { provider: this.#key, ...detail },
    })
  }

  #expected(request: HttpRequest) {
    const { issuer, idp_initiated, clock_skew_seconds } = this.#settings
    return {
      issuer,
      audience: this.#entityId(request),
      recipient: this.#address(request, 'callback'),
      unsolicited: idp_initiated,
      nowMs: this.#parts.nowMs(),
      skewMs: clock_skew_seconds * 1000,
    }
  }

  /** The library's client. It is used only for outgoing messages. */
  async #client(request: HttpRequest, provider: SamlEndpoints, id?: string): Promise<SAML> {
    const { privateKey, certificate } = await this.#keys.get()
    return new SAML({
      issuer: this.#entityId(request),
      callbackUrl: this.#address(request, 'callback'),
      entryPoint: provider.signOn,
      ...(provider.logout && { logoutUrl: provider.logout.request }),
      idpCert: provider.certificates,
      identifierFormat: FORMATS[this.#settings.name_id_format],
      disableRequestedAuthnContext: true,
      privateKey,
      publicCert: certificate,
      signatureAlgorithm: 'sha256',
      digestAlgorithm: 'sha256',
      cacheProvider: NOTHING_KEPT,
      ...(id !== undefined && { generateUniqueId: () => id }),
    })
  }

  #entityId(request: HttpRequest): string {
    return this.#settings.entity_id ?? this.#address(request, 'metadata')
  }

  #address(request: HttpRequest, name: string): string {
    return `${siteUrl(request)}/admin/login/${this.#key}/${name}`
  }
}

/** An XML ID must not begin with a digit. */
function requestId({ state }: LoginAttempt): string {
  return `_${state}`
}
