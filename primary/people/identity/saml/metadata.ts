/**
 * An identity provider's SAML 2.0 metadata: its endpoints and signing keys. There may be several keys during a key change.
 * Metadata with a URL is fetched hourly, and the old version is kept while it is unavailable.
 */
import { X509Certificate } from 'node:crypto'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { SamlSettings } from './settings.js'
import {
  childrenOf,
  DSIG,
  instant,
  is,
  METADATA,
  PROTOCOL,
  parseXml,
  plainText,
  type SamlElement,
  within,
} from './xml.js'

export interface SamlEndpoints {
  /** Endpoint for log-in requests (HTTP-Redirect). */
  signOn: string
  /** Undefined if it does not support single logout by HTTP-Redirect. */
  logout: { request: string; response: string } | undefined
  /** In PEM form. */
  certificates: string[]
  /** When the metadata expires, ISO 8601. */
  validUntil: string | undefined
}

const REDIRECT = 'urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect'
const MAX_CHARACTERS = 512 * 1024
const MAX_CERTIFICATES = 10
const MIN_RSA_BITS = 2048
const FRESH_MS = 3_600_000
const RETRY_MS = 60_000

export class SamlMetadata {
  readonly #settings: SamlSettings
  readonly #fetch: typeof fetch
  readonly #nowMs: () => number
  #known: { provider: SamlEndpoints; atMs: number; askAgainMs: number } | undefined

  constructor(settings: SamlSettings, parts: { fetch: typeof fetch; nowMs: () => number }) {
    this.#settings = settings
    this.#fetch = parts.fetch
    this.#nowMs = parts.nowMs
  }

  /** Throws `invalid` or `unavailable` with the reason. */
  async provider(): Promise<SamlEndpoints> {
    const known = this.#known
    const now = this.#nowMs()
    if (known && now < known.askAgainMs) return known.provider
    try {
      const provider = await readMetadata(await this.#text(), this.#settings, now)
      this.#known = { provider, atMs: now, askAgainMs: now + FRESH_MS }
      return provider
    } catch (error) {
      if (!known) throw error
      this.#known = { ...known, atMs: now, askAgainMs: now + RETRY_MS }
      return known.provider
    }
  }

  /** Asks again, at most once a minute: the provider may have begun to sign with another key. */
  renewed(): Promise<SamlEndpoints> {
    const known = this.#known
    if (known && this.#nowMs() >= known.atMs + RETRY_MS) this.#known = { ...known, askAgainMs: 0 }
    return this.provider()
  }

  async #text(): Promise<string> {
    const { metadata, metadata_url, allow_http } = this.#settings
    if ((metadata === undefined) === (metadata_url === undefined))
      throw new RegistryError('invalid', 'Either metadata or metadata_url must be given')
    if (metadata_url === undefined) return metadata ?? ''
    if (!metadata_url.startsWith('https:') && !allow_http)
      throw new RegistryError('invalid', `${metadata_url} would be asked over http`)
    const reply = await this.#fetch(metadata_url, { headers: { accept: 'application/samlmetadata+xml, */*;q=0.1' } })
    if (reply.status !== 200)
      throw new RegistryError(
        'invalid',
        `${new URL(metadata_url).host} answers ${reply.status} where its metadata should be`,
      )
    return reply.text()
  }
}

async function readMetadata(xml: string, settings: SamlSettings, nowMs: number): Promise<SamlEndpoints> {
  try {
    return await read(xml, settings, nowMs)
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw new RegistryError('invalid', `The metadata of the identity provider is invalid: ${reason}`, {
      code: 'provider_metadata',
      cause,
    })
  }
}

async function read(xml: string, { issuer, allow_http }: SamlSettings, nowMs: number): Promise<SamlEndpoints> {
  // Metadata is not signed, so removing comments is safe.
  const root = await parseXml(withoutComments(xml).trimStart(), MAX_CHARACTERS)
  const entities = [...within(root)].filter((one) => is(one, METADATA, 'EntityDescriptor'))
  const [entity, ...others] = entities.filter((one) => one.getAttribute('entityID') === issuer)
  if (!entity || others.length > 0) {
    const [first] = entities
    const instead = first && !entity ? `, but ${first.getAttribute('entityID')}` : ''
    throw new Error(`it does not have the entity ID ${issuer} once${instead}`)
  }
  const until = instant(entity.getAttribute('validUntil')) ?? instant(root.getAttribute('validUntil'))
  if (until !== undefined && until <= nowMs) throw new Error('it is out of date')
  const role = childrenOf(entity, METADATA, 'IDPSSODescriptor').find((one) =>
    one.getAttribute('protocolSupportEnumeration').split(/\s+/).includes(PROTOCOL),
  )
  if (!role) throw new Error(`${issuer} is no identity provider of SAML 2.0`)
  const signOn = serviceOf(role, 'SingleSignOnService', allow_http)
  if (!signOn) throw new Error('it takes no requests by HTTP-Redirect')
  const logout = serviceOf(role, 'SingleLogoutService', allow_http)
  const request = logout?.getAttribute('Location') ?? ''
  return {
    signOn: signOn.getAttribute('Location'),
    logout: logout && { request, response: logout.getAttribute('ResponseLocation') || request },
    certificates: certificatesOf(role),
    validUntil: until === undefined ? undefined : new Date(until).toISOString(),
  }
}

function withoutComments(xml: string): string {
  const [first = '', ...others] = xml.split('<!--')
  return first + others.map((text) => text.slice(endOf(text, '-->'))).join('')
}

function endOf(text: string, mark: string): number {
  const at = text.indexOf(mark)
  if (at === -1) throw new Error('a comment that does not end')
  return at + mark.length
}

function serviceOf(role: SamlElement, name: string, allowHttp: boolean): SamlElement | undefined {
  const service = childrenOf(role, METADATA, name).find((one) => one.getAttribute('Binding') === REDIRECT)
  for (const attribute of ['Location', 'ResponseLocation']) {
    const address = service?.getAttribute(attribute) ?? ''
    if (address === '' && (!service || attribute === 'ResponseLocation')) continue
    const { protocol } = new URL(address)
    if (protocol !== 'https:' && !(allowHttp && protocol === 'http:'))
      throw new Error(`${name} is not at a safe address`)
  }
  return service
}

function certificatesOf(role: SamlElement): string[] {
  const keys = childrenOf(role, METADATA, 'KeyDescriptor').filter((one) => one.getAttribute('use') !== 'encryption')
  const texts = keys.flatMap((key) =>
    [...within(key)].filter((one) => is(one, DSIG, 'X509Certificate')).map((one) => plainText(one)),
  )
  if (texts.length === 0 || texts.length > MAX_CERTIFICATES)
    throw new Error(`it has ${texts.length} certificates to check signatures with, not one to ${MAX_CERTIFICATES}`)
  return texts.map((text) => {
    const certificate = new X509Certificate(Buffer.from(text, 'base64'))
    const { asymmetricKeyType, asymmetricKeyDetails } = certificate.publicKey
    if (asymmetricKeyType !== 'rsa' || (asymmetricKeyDetails?.modulusLength ?? 0) < MIN_RSA_BITS)
      throw new Error(`it signs with another key than RSA of at least ${MIN_RSA_BITS} bits`)
    return certificate.toString()
  })
}
