/** Sync policies as the primary stores them and sends them to nodes, and what a node reports when they exceed its cache. */
import { z } from 'zod'
import { amount } from '../../runtime/amount.js'

export const syncPolicySchema = z.object({
  /** A glob over repository keys. */
  repository: z.string(),
  mode: z.enum(['on_demand', 'scheduled', 'eager']),
  /** Globs over paths, or over `image:tag`. */
  include: z.array(z.string()),
  exclude: z.array(z.string()),
  /** Only this many versions of each package. */
  newest: z.number().optional(),
  /** Leaves out what is only for other platforms (format/platform.ts). */
  platforms: z.array(z.string()).optional(),
  /** Keeps the matching files from being evicted. */
  pin: z.boolean().optional(),
  /** 'HH:MM-HH:MM' in UTC, for `scheduled`. */
  window: z.string().optional(),
})
export type SyncPolicy = z.infer<typeof syncPolicySchema>

/** The capability from which nodes understand selective policies. */
export const SELECTIVE_SINCE = 5

/** Whether the policy chooses by more than the paths of files. */
export function isSelective(policy: SyncPolicy): boolean {
  return hasNewerFields(policy) || [...policy.include, ...policy.exclude].some(isTagGlob)
}

/** The colon of a digest, as in `app/blobs/sha256:*`, begins no tag. */
export function isTagGlob(glob: string): boolean {
  return /^[^:]+:[^:/]+$/.test(glob) && !/sha(?:256|512):/.test(glob)
}

/**
 * An older node would overlook the newer fields, and fetch and pin the whole repository. It gets a policy that does nothing instead, which
 * still keeps wider globs from applying.
 */
export function policyFor(capability: number, policy: SyncPolicy): SyncPolicy {
  if (capability >= SELECTIVE_SINCE || !hasNewerFields(policy)) return policy
  return { repository: policy.repository, mode: 'on_demand', include: [], exclude: [] }
}

function hasNewerFields({ newest, platforms = [] }: SyncPolicy): boolean {
  return newest !== undefined || platforms.length > 0
}

/** In bytes: what the policies of a node ask for together, and what its cache can hold of that. */
export const syncShortageSchema = z.object({ wanted: z.number().nonnegative(), room: z.number().nonnegative() })
export type SyncShortage = z.infer<typeof syncShortageSchema>

export const SHORTAGE_REMEDY =
  'Raise CAIRN_CACHE_BYTES and check the free space on its disk, or narrow the policies with `newest`, `platforms` or `include`'

export function shortageSentence({ wanted, room }: SyncShortage): string {
  return `The sync policies ask for about ${amount(wanted)}, but the cache has room for ${amount(room)}, so only the newest files that fit are fetched`
}

export const FAILURES_REMEDY = "The node's log tells why. It tries again at least every five minutes"

export function failuresSentence(files: number): string {
  return `Files that the sync policies ask for could not be fetched (${files}), so the node cannot serve them while it is cut off`
}

export const INCOMPLETE_REMEDY = 'Pull each of them once for the wanted platforms, at the primary or at any node'

export function incompleteSentence(versions: number): string {
  return `Mirrored versions that the sync policies choose lack a platform or a layer that nobody has pulled yet (${versions}), so the node cannot serve them while it is cut off`
}
