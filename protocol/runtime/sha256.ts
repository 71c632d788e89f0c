import { createHash } from 'node:crypto'

/** SHA-256 in lowercase hexadecimal. */
export function sha256(data: string | Uint8Array): string {
  return createHash('sha256').update(data).digest('hex')
}
