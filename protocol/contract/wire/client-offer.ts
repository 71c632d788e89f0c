/**
 * The small client, as a primary offers it. Its package names the fleet and the key of its log, so that an installed client can verify the
 * next offer, whichever machine passes it on. Clients of all versions read these documents: fields may only be added.
 */
import { z } from 'zod'

/** The small client sends this header, and gets `VERSION BUILD FLEET` of the offer in the header of the same name. */
export const CLIENT_HEADER = 'x-cairn-client'
export const OFFER_CONTEXT = 'cairn/client-offer\n'
export const MAX_CLIENT_BYTES = 16 * 1024 * 1024
/** The file in the package that holds its `ClientPin`. */
export const PIN_FILE = 'fleet.json'

export const clientPinSchema = z.object({
  fleet: z.string().regex(/^[\w-]{1,64}$/),
  /** The newest key of the log, base64url. */
  key: z.string().regex(/^[\w-]{43}$/),
  /** Names the code, because builds between two releases have the same version. */
  build: z.string().regex(/^[0-9a-f]{12}$/),
})
export type ClientPin = z.output<typeof clientPinSchema>

export const clientReleaseSchema = clientPinSchema.extend({
  version: z.string().regex(/^[\w.+-]{1,64}$/),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  size: z.number().int().positive().max(MAX_CLIENT_BYTES),
})
export type ClientRelease = z.output<typeof clientReleaseSchema>

export const clientOfferSchema = clientReleaseSchema.extend({
  /** The fields above, signed with the newest key of the log. A client believes only these. */
  signed: z.object({ text: z.string().max(4096), signature: z.string().max(128) }),
  /** The notes that lead from older keys of the log to the newest. */
  successions: z.array(z.string().max(1024)).max(100),
})
export type ClientOffer = z.output<typeof clientOfferSchema>

export function offerHeader({ version, build, fleet }: ClientRelease): string {
  return `${version} ${build} ${fleet}`
}
