/** Three kinds of hostile nodes, each attacking another guarantee of the mesh. */

import { geometryOf } from '../../node/mesh/fetching/pieces.js'
import type { PeerRequestHandler } from '../../node/mesh/mesh.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { decodePieceAsk, encodeSwarmNews } from '../../protocol/contract/wire/swarm.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { NodeMesh } from './node-mesh.js'

const KINDS = [flips, withholds, claims]

/** `which` selects the kind. */
export function corrupt(post: NodeMesh, stored: StoredBlob, which: number): void {
  KINDS[which % KINDS.length]?.(post, stored)
}

/** Correct except for one flipped bit in every piece. */
function flips(post: NodeMesh): void {
  const honest = post.handler('piece')
  post.handle('piece', async function* (from, payload, signal) {
    for await (const part of honest(from, payload, signal)) {
      const bytes = Uint8Array.from(part)
      if (bytes.length > 8192) bytes[7] = (bytes[7] ?? 0) ^ 1
      yield bytes
    }
  })
}

/** Takes part in everything, but never sends a piece. */
function withholds(post: NodeMesh): void {
  post.handle('piece', async function* (_from, payload, signal) {
    decodePieceAsk(payload)
    await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }))
  })
}

/** Claims to have the whole blob, but has nothing. */
function claims(post: NodeMesh, stored: StoredBlob): void {
  const { pieces, pieceLeaves } = geometryOf(stored.size)
  const everything: PeerRequestHandler = async function* (_from, _payload, signal) {
    yield encodeSwarmNews({ have: { pieceLeaves, bitmap: new Uint8Array(Math.ceil(pieces / 8)).fill(0xff) } })
    await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }))
  }
  post.handle('swarm', everything)

  // biome-ignore lint/correctness/useYield: that is the attack
  post.handle('piece', async function* () {
    throw new RegistryError('missing', 'This node does not have the piece')
  })
}
