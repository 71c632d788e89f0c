/**
 * The text that lets one node join once. It names the primary and pins its keys, so that a node trusts only what its administrator gave
 * it:
 *
 *     cairn_join_ base64url(JSON { u: fleet URL, k: log key, t: TLS key pin, s: secret, n: node id, a: addresses for a tunnel })
 *
 * `k` is the 32 raw bytes and `t` the SHA-256 of the TLS SubjectPublicKeyInfo, both base64url. Earlier versions neither write nor read `a`.
 */
import { z } from 'zod'
import { tunnelUrlsSchema } from '../../contract/wire/tunnel-urls.js'
import { RegistryError } from '../../runtime/errors.js'
import { jsonIn } from '../../runtime/reading/json-in.js'

export interface JoinToken {
  url: string
  logKey: string
  tlsPin: string
  secret: string
  node: string
  /** The primary's https addresses for clients. */
  tunnels?: readonly string[] | undefined
}

const PREFIX = 'cairn_join_'
const MAX_CHARACTERS = 4096

const shape = z.object({
  u: z.url({ protocol: /^https$/ }).max(512),
  k: z.string().regex(/^[A-Za-z0-9_-]{43}$/),
  t: z.string().regex(/^[A-Za-z0-9_-]{43}$/),
  s: z.string().min(32).max(128),
  n: z.string().min(1).max(64),
  a: tunnelUrlsSchema.optional(),
})

export function joinTokenText(token: JoinToken): string {
  const a = token.tunnels?.length ? token.tunnels : undefined
  const compact = { u: token.url, k: token.logKey, t: token.tlsPin, s: token.secret, n: token.node, a }
  return PREFIX + Buffer.from(JSON.stringify(compact)).toString('base64url')
}

/** Throws `invalid`. The error message never contains the token. */
export function parseJoinToken(text: string): JoinToken {
  const { u, k, t, s, n, a } = shape.safeParse(decode(text.trim())).data ?? refuse()
  return { url: u, logKey: k, tlsPin: t, secret: s, node: n, ...(a && { tunnels: a }) }
}

function decode(text: string): unknown {
  if (!text.startsWith(PREFIX) || text.length > MAX_CHARACTERS) return undefined
  return jsonIn(Buffer.from(text.slice(PREFIX.length), 'base64url'))
}

function refuse(): never {
  throw new RegistryError('invalid', 'That is no join token, or a part of it is missing; copy it whole', {
    code: 'join_token_invalid',
  })
}
