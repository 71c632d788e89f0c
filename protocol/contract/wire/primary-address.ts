/**
 * Where nodes reach the primary, as the primary itself says in its replies to heartbeats. It is signed with a key of the log, so that a node
 * can pass it on to neighbours that are cut off, but cannot send them to a host of its own choice.
 */
import type { KeyObject } from 'node:crypto'
import { z } from 'zod'
import { jsonIn } from '../../runtime/reading/json-in.js'
import type { Keyring } from '../trust/certificate.js'
import { rawPublicKey } from '../trust/raw-key.js'
import { isSigned, type SignedJson, signed } from '../trust/signed.js'
import { tunnelUrlsSchema } from './tunnel-urls.js'

export const primaryAddressSchema = z.object({
  /** The port for nodes. */
  url: z.url({ protocol: /^https$/ }).max(512),
  tunnels: tunnelUrlsSchema,
})
export type PrimaryAddress = z.infer<typeof primaryAddressSchema>

export const MAX_SIGNED_ADDRESS_BYTES = 4096
export const signedAddressSchema = z.object({
  text: z.string().max(MAX_SIGNED_ADDRESS_BYTES),
  signature: z.string().max(128),
})

const contextOf = (fleet: string) => `cairn/${fleet}/primary-address\n`

export function signAddress(fleet: string, { url, tunnels }: PrimaryAddress, key: KeyObject): SignedJson {
  return signed(contextOf(fleet), { url, tunnels }, key)
}

/** A node sends this with its heartbeats, and gets the address only if it has another one. */
export function addressTag(address: SignedJson | undefined): string {
  return address?.signature.slice(0, 16) ?? ''
}

/** For an address that has come from the primary itself. undefined: it is malformed. */
export function addressIn({ text }: SignedJson): PrimaryAddress | undefined {
  return primaryAddressSchema.safeParse(jsonIn(text)).data
}

/** For an address that a peer has passed on. undefined: the primary has not signed it with a key that is still valid. */
export function verifiedAddress(address: SignedJson, { fleet, keys }: Keyring): PrimaryAddress | undefined {
  return keys.some((key) => isSigned(contextOf(fleet), address, rawPublicKey(key))) ? addressIn(address) : undefined
}
