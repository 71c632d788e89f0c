/**
 * Finds out which member of the fleet sent a request. The signature is checked with the key in the member's record or, for an ephemeral
 * node, with the key in the certificate that it sends along. In both cases the record must be there and not revoked. So
 * builds add nothing to the log, and removing the one join key ends all its nodes.
 */

import type { LogKeys } from '../../protocol/contract/log/keys.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import { type NodeCertificate, verifyCertificate } from '../../protocol/contract/trust/certificate.js'
import { publicKeyObject } from '../../protocol/contract/trust/raw-key.js'
import {
  NODE_HEADER,
  nodeRevokedError,
  nodeUnknownError,
  verifyNodeIdentity,
} from '../../protocol/contract/wire/identity.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

export interface NodeAuthenticatorOptions {
  /** Public keys of the log, which sign certificates too. */
  keys: LogKeys
  metadata: Pick<Metadata, 'access'>
  nowMs: () => number
}

interface VerifiedSignature {
  id: string
  /** Set for an ephemeral node. */
  certificate: NodeCertificate | undefined
  untilMs: number
}

const REMEMBERED = 10_000
const REMEMBERED_MS = 60_000

export class NodeAuthenticator {
  readonly #options: NodeAuthenticatorOptions
  /** Recently checked signatures, by their text. */
  readonly #checked = new Map<string, VerifiedSignature>()

  constructor(options: NodeAuthenticatorOptions) {
    this.#options = options
  }

  /** The member that signed the request. Throws `unauthenticated`. */
  async authenticate(request: HttpRequest): Promise<NodeRecord> {
    const text = request.headers.get(NODE_HEADER) ?? ''
    const { id, certificate } = this.#known(text) ?? (await this.#check(text))
    const record = this.#options.metadata.access('node', id)
    if (!record) throw nodeUnknownError()
    // The node stops serving on this refusal, so it is given only for a record that says so.
    if (record.revoked) throw nodeRevokedError()
    return certificate ? ephemeralNode(record, { peer: certificate.peer, publicKey: certificate.key ?? '' }) : record
  }

  #known(text: string): VerifiedSignature | undefined {
    const known = this.#checked.get(text)
    return known && known.untilMs > this.#options.nowMs() ? known : undefined
  }

  async #check(text: string): Promise<VerifiedSignature> {
    const { keys, nowMs } = this.#options
    let certificate: NodeCertificate | undefined
    const id = await verifyNodeIdentity(text, keys.fleet, nowMs(), async (node, brought) => {
      const record = this.#options.metadata.access('node', node)
      if (record?.ephemeral) certificate = await this.#certificate(node, brought)
      const key = record?.ephemeral ? certificate?.key : record?.publicKey
      return key === undefined ? undefined : Buffer.from(key, 'base64url')
    })
    const checked = { id, certificate, untilMs: nowMs() + REMEMBERED_MS }
    if (this.#checked.size > REMEMBERED) this.#checked.clear()
    this.#checked.set(text, checked)
    return checked
  }

  async #certificate(node: string, brought = ''): Promise<NodeCertificate | undefined> {
    const { keys, nowMs } = this.#options
    const now = new Date(nowMs())
    const certificate = await verifyCertificate(
      brought,
      { fleet: keys.fleet, keys: keys.at(now).map(publicKeyObject) },
      now,
    )
    return certificate.sub === node ? certificate : undefined
  }
}

/** The record of a join key, completed for one of the ephemeral nodes that use it. */
export function ephemeralNode(record: NodeRecord, node: Pick<NodeRecord, 'peer' | 'publicKey'>): NodeRecord {
  return { ...record, ...node }
}
