/**
 * Requests for patches (deltas/README.md). The asker must be entitled to the blob and to each base. A base is in the blob's scope,
 * unless `scopes` names one for each base, or `baseScope` for the chosen one. Earlier versions ignore those fields, and so decline that base.
 *
 *     POST /fleet/v1/base    JSON {"digest","scope","bases":["…"]}      → JSON {"base","isAlike"}: the best one, and whether it begins alike
 *     POST /fleet/v1/patch   JSON {"digest","scope","base","gapBytes"}  → the patch, while it is made
 *
 * A hub answers the second one too, as the request `patch` of the peer wire. Earlier versions refuse both.
 */
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import { checked } from '../../runtime/reading/checked.js'
import { jsonIn } from '../../runtime/reading/json-in.js'
import type { Digest } from '../records/files.js'

/** A smaller file crosses a thin line in about the time that a patch needs to begin. */
export const LEAST_PATCHED_BYTES = 1_048_576

export const MOST_BASES = 12
/** The size that is assumed of an upstream's file before its own is known. */
export const ASSUMED_BYTES = 8_388_608

const digest = z
  .string()
  .regex(/^[0-9a-f]{64}$/)
  .transform((text) => text as Digest)
const scope = z.string().min(1).max(256)
const wanted = z.object({ digest, scope })
export const baseAskShape = wanted.extend({
  bases: z.array(digest).min(1).max(MOST_BASES),
  scopes: z.array(scope).max(MOST_BASES).optional(),
})
export const baseAnswerShape = z.object({ base: digest, isAlike: z.boolean() })
/** `gapBytes` is the size of the blob's pieces. */
export const patchAskShape = wanted.extend({
  base: digest,
  baseScope: scope.optional(),
  gapBytes: z.literal([262_144, 524_288, 1_048_576] as number[]),
})

export type BaseAsk = z.output<typeof baseAskShape>
export type BaseAnswer = z.output<typeof baseAnswerShape>
export type PatchAsk = z.output<typeof patchAskShape>

/** Throws `invalid`. */
export function decodePatchAsk(payload: Uint8Array): PatchAsk {
  const { data, problems } = checked(patchAskShape, jsonIn(payload))
  if (!problems) return data
  throw new RegistryError('invalid', 'That is no request for a patch', { code: 'malformed_message' })
}
