/** Encodes OpenPGP packets and their ASCII armour (RFC 9580, sections 3, 4 and 6). */

export const PacketTag = {
  Signature: 2,
  PublicKey: 6,
  UserId: 13,
} as const

const ARMOUR_LINE = 64
const [CRC_START, CRC_POLYNOMIAL] = [0xb704ce, 0x1864cfb]

/** In the old form, which all programs read. */
export function packet(tag: number, body: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from([0x80 | (tag << 2) | 2]), uint32(body.length), body])
}

/** A number of any length, without leading zeros, after its length in bits. */
export function multiPrecision(bytes: Uint8Array): Buffer {
  const start = bytes.findIndex((byte) => byte !== 0)
  if (start < 0) return uint16(0)
  const bits = (bytes.length - start) * 8 - (Math.clz32(bytes[start] ?? 0) - 24)
  return Buffer.concat([uint16(bits), bytes.subarray(start)])
}

/** With a length of one byte: `body` is at most 190 bytes long. */
export function subpacket(type: number, body: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from([body.length + 1, type]), body])
}

export function armour(kind: 'PUBLIC KEY BLOCK' | 'SIGNATURE', bytes: Uint8Array): string {
  const text = Buffer.from(bytes).toString('base64')
  const lines = text.match(new RegExp(`.{1,${ARMOUR_LINE}}`, 'g')) ?? []
  const sum = uint32(checksum(bytes)).subarray(1).toString('base64')
  return `-----BEGIN PGP ${kind}-----\n\n${lines.join('\n')}\n=${sum}\n-----END PGP ${kind}-----\n`
}

export function uint16(value: number): Buffer {
  const bytes = Buffer.alloc(2)
  bytes.writeUInt16BE(value)
  return bytes
}

export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}

/** CRC-24. */
function checksum(bytes: Uint8Array): number {
  let sum = CRC_START
  for (const byte of bytes) {
    sum ^= byte << 16
    for (let bit = 0; bit < 8; bit++) sum = sum & 0x800000 ? (sum << 1) ^ CRC_POLYNOMIAL : sum << 1
  }
  return sum & 0xffffff
}
