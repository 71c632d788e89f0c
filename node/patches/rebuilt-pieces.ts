/** Cuts what a patch gives into the pieces of its blob. */
import type { RebuiltPart } from '../../protocol/stores/deltas/codec/frames.js'
import { damagedPatch } from '../../protocol/stores/deltas/codec/symbols.js'
import type { Geometry } from '../mesh/fetching/pieces.js'

/** Yields each piece in memory of its own, unverified, and for each gap the number of the piece behind it. Throws `corrupt`. */
export async function* rebuiltPieces(
  parts: AsyncIterable<RebuiltPart>,
  { size, pieceBytes }: Geometry,
): AsyncGenerator<{ index: number; bytes: Uint8Array } | { gapEnd: number }, void, undefined> {
  let done = 0
  let bytes = new Uint8Array()
  for await (const part of parts) {
    if (typeof part === 'number') {
      if (done % pieceBytes !== 0 || (part % pieceBytes !== 0 && done + part !== size))
        throw damagedPatch('a gap divides a piece')
      done += part
      yield { gapEnd: Math.ceil(done / pieceBytes) }
      continue
    }
    for (let rest = part; rest.length > 0;) {
      const [index, filled] = [Math.floor(done / pieceBytes), done % pieceBytes]
      if (filled === 0) bytes = Buffer.allocUnsafeSlow(Math.min(pieceBytes, size - done))
      const fitting = rest.subarray(0, bytes.length - filled)
      bytes.set(fitting, filled)
      done += fitting.length
      rest = rest.subarray(fitting.length)
      if (filled + fitting.length === bytes.length) yield { index, bytes }
    }
  }
}
