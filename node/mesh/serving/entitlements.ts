/** Caches which blobs a peer may have until a record changes: a transfer checks this hundreds of times. */
import { LRUCache } from 'lru-cache'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { NodeCertificate } from '../../../protocol/contract/trust/certificate.js'
import type { EntitlementCheck } from './blob-server.js'

const REMEMBERED = 4096

interface Decided {
  certificate: NodeCertificate
  number: number
  stored: StoredBlob
}

/** `number` must grow with every change that could affect a decision. */
export function cachedEntitlement(entitled: EntitlementCheck, number: () => number): EntitlementCheck {
  const decided = new LRUCache<string, Decided>({ max: REMEMBERED })
  return async (certificate, scope, digest) => {
    const key = `${certificate.peer} ${digest} ${scope}`
    const known = decided.get(key)
    const now = number()
    if (known?.certificate === certificate && known.number === now) return known.stored
    const stored = await entitled(certificate, scope, digest)
    if (stored) decided.set(key, { certificate, number: now, stored })
    return stored
  }
}
