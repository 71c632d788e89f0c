/** Parses the hashes that npm's metadata promises for a tarball. Downloads are compared with them. */
import type { PromisedHashes } from '../../protocol/contract/records/files.js'
import type { JsonObject } from '../text/json.js'
import { text } from './notes.js'

/**
 * The hashes that a download must have. Clients check only the strongest algorithm, and accept any of its hashes, so a registry can have
 * an outdated `shasum` without anybody noticing.
 */
export function checkedByClients(dist: JsonObject): PromisedHashes | undefined {
  const { sha512, sha256, sha1 } = promisedBy({ integrity: dist.integrity }) ?? {}
  const strongest = sha512 ? { sha512 } : sha256 ? { sha256 } : sha1 && { sha1 }
  const [algorithm] = Object.keys(strongest || {})
  const isOnly = text(dist.integrity).split(`${algorithm}-`).length === 2
  return strongest && isOnly ? strongest : promisedBy({ shasum: dist.shasum })
}

/** Parses `integrity` (Subresource Integrity; of several hashes of one algorithm, the last one is used) and the older `shasum`. */
export function promisedBy({ integrity, shasum }: JsonObject): PromisedHashes | undefined {
  const promised: PromisedHashes = {}
  for (const part of text(integrity).split(/\s+/)) {
    const [, kind, base64 = ''] = /^(sha1|sha256|sha512)-([A-Za-z0-9+/]+={0,2})(?:\?.*)?$/.exec(part) ?? []
    const hex = Buffer.from(base64, 'base64').toString('hex')
    if (isKind(kind) && hex.length === HEX_LENGTH[kind]) promised[kind] = hex
  }
  if (/^[0-9a-f]{40}$/i.test(text(shasum))) promised.sha1 = text(shasum).toLowerCase()
  return Object.keys(promised).length === 0 ? undefined : promised
}

const HEX_LENGTH = { sha1: 40, sha256: 64, sha512: 128 }

function isKind(kind: string | undefined): kind is keyof typeof HEX_LENGTH {
  return kind !== undefined && Object.hasOwn(HEX_LENGTH, kind)
}
