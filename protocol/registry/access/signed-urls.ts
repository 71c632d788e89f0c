/**
 * Short-lived URLs for single files, for clients that send their credentials for a document but not for the files that it names. A signed
 * URL only says who asked for it: the gate decides when it is used, so a revoked token, a new password or a withdrawn right ends
 * it at once.
 *
 * Each machine signs with the key that the fleet already knows it by. No secret is shared, and nodes behind one load balancer accept each
 * other's URLs without the primary. A node's signature counts elsewhere only for downloads of what that node may hold.
 */
import { createPublicKey, type KeyObject } from 'node:crypto'
import { z } from 'zod'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { verifyCertificate } from '../../contract/trust/certificate.js'
import { publicKeyObject, rawPublicKey } from '../../contract/trust/raw-key.js'
import { isSigned, type SignedJson, signed } from '../../contract/trust/signed.js'
import type { HttpRequest } from '../../http/request.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { isWithinLimits } from './rule.js'

export interface UrlSigningKeys {
  fleet: string
  /** This machine's private key. A node adds its id, and also its certificate if it is ephemeral, since then no record has its key. */
  own(): { key: KeyObject; node?: string; certificate?: string | undefined }
  /** The public keys of the primary, 32 raw bytes each. */
  primary(): readonly Uint8Array[]
  /** The time by which certificates expire. */
  logTime(): Date
  nowMs(): number
}

/** What a signature is valid for. `path`: decoded, inside the repository, without a leading slash. */
export interface SignedUse {
  method: 'GET' | 'PUT'
  repository: RepositoryRecord
  path: string
}

/** A download follows its document at once. Clients ask for the URLs of all uploads first, and then send one large file after another. */
const LIFETIME_MS = { GET: 15 * 60_000, PUT: 12 * 3_600_000 }
/** A URL with more time left was signed while the clock was ahead. */
const MOST_LEFT_MS = 2 * LIFETIME_MS.PUT
const PARAMETER = 'cairn-signature'

const claimsSchema = z.object({
  user: z.string(),
  /** When the account was created, which tells it from a later one of the same name. */
  since: z.string(),
  token: z.string().optional(),
  /** `passwordChanges` of the user. Earlier versions of Cairn leave it out. */
  password: z.number().optional(),
  untilMs: z.number(),
  node: z.string().optional(),
  certificate: z.string().optional(),
})
type UrlClaims = z.infer<typeof claimsSchema>

export function hasUrlSignature({ query }: Pick<HttpRequest, 'query'>): boolean {
  return query.includes(`${PARAMETER}=`)
}

export class SignedUrls {
  readonly #keys: UrlSigningKeys
  readonly #metadata: Pick<Metadata, 'access'>
  readonly #membersOf: (record: RepositoryRecord) => RepositoryRecord[]

  constructor(
    keys: UrlSigningKeys,
    metadata: Pick<Metadata, 'access'>,
    membersOf: (record: RepositoryRecord) => RepositoryRecord[],
  ) {
    this.#keys = keys
    this.#metadata = metadata
    this.#membersOf = membersOf
  }

  /** The query with its question mark. Anonymous clients need none. */
  queryFor({ user, token }: Principal, use: SignedUse): string {
    if (!user) return ''
    const { key, ...issuer } = this.#keys.own()
    const untilMs = this.#keys.nowMs() + LIFETIME_MS[use.method]
    const credential = token ? { token: token.id } : { password: user.passwordChanges ?? 0 }
    const claims: UrlClaims = { user: user.name, since: user.createdAt, ...credential, untilMs, ...issuer }
    const { text, signature } = signed(contextOf(use), claims, key)
    return `?${PARAMETER}=${Buffer.from(text).toString('base64url')}.${signature}`
  }

  /**
   * undefined: the signature is wrong. That is not said, because it would reveal that the repository exists. Throws `unauthenticated` for a
   * URL that was valid once.
   */
  async principalOf(query: string, use: SignedUse): Promise<Principal | undefined> {
    const [encoded = '', signature = ''] = new URLSearchParams(query).get(PARAMETER)?.split('.') ?? []
    const json = { text: Buffer.from(encoded, 'base64url').toString(), signature }
    const claims = parseClaims(json.text)
    return claims && (await this.#isGenuine(json, claims, use)) ? this.#holderOf(claims) : undefined
  }

  async #isGenuine(json: SignedJson, claims: UrlClaims, use: SignedUse): Promise<boolean> {
    const isSignedBy = (key: Uint8Array): boolean => isSigned(contextOf(use), json, key)
    if (claims.node === undefined) return this.#keys.primary().some(isSignedBy)
    const own = this.#keys.own()
    if (claims.node === own.node && isSignedBy(rawPublicKey(createPublicKey(own.key)))) return true
    const node = this.#metadata.access('node', claims.node)
    if (!node || node.revoked || use.method !== 'GET') return false
    const repositories = [use.repository, ...this.#membersOf(use.repository)]
    if (!repositories.every((record) => isWithinLimits(node.repositories, record))) return false
    const key = node.ephemeral ? await this.#certifiedKey(claims) : node.publicKey
    return key !== undefined && isSignedBy(Buffer.from(key, 'base64url'))
  }

  async #certifiedKey({ node, certificate = '' }: UrlClaims): Promise<string | undefined> {
    const keyring = { fleet: this.#keys.fleet, keys: this.#keys.primary().map(publicKeyObject) }
    const certified = await verifyCertificate(certificate, keyring, this.#keys.logTime()).catch(() => undefined)
    return certified?.sub === node ? certified?.key : undefined
  }

  #holderOf(claims: UrlClaims): Principal {
    const nowMs = this.#keys.nowMs()
    const leftMs = claims.untilMs - nowMs
    if (leftMs <= 0 || leftMs > MOST_LEFT_MS) throw endedError('This signed URL has expired')
    const user = this.#metadata.access('user', claims.user)
    const token = claims.token === undefined ? undefined : this.#metadata.access('token', claims.token)
    const isTokenValid = token?.user === claims.user && (!token.expiresAt || nowMs < Date.parse(token.expiresAt))
    const isReplaced = claims.password !== undefined && claims.password < (user?.passwordChanges ?? 0)
    if (
      user?.createdAt !== claims.since ||
      user.disabled ||
      isReplaced ||
      (claims.token !== undefined && !isTokenValid)
    )
      throw endedError('The credentials with which this URL was signed are no longer valid')
    return { name: user.name, user, token }
  }
}

function contextOf({ method, repository, path }: SignedUse): string {
  return `cairn signed url\n${JSON.stringify([method, repository.scope, path])}\n`
}

function parseClaims(text: string): UrlClaims | undefined {
  try {
    return claimsSchema.parse(JSON.parse(text))
  } catch {
    return undefined
  }
}

function endedError(sentence: string): RegistryError {
  return new RegistryError('unauthenticated', `${sentence}; run the command again to get a new one`)
}
