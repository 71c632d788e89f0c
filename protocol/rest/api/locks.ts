/**
 * Reports which entries of a lock file this machine could serve without asking any other, and fetches missing ones. The client has parsed
 * the lock file and sends its entries in batches. On the primary this concerns the primary, on a node that node.
 */
import { z } from 'zod'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import { parsePlatform } from '../../format/lock-file.js'
import type { Repository } from '../../format/repository.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import { eachLocked, lockSupportOf } from '../../registry/lock-files/batch.js'
import {
  fetchLockedFiles,
  findHeldFiles,
  type LockedVersionState,
  type LockFileContext,
} from '../../registry/lock-files/holding.js'
import { withPauses } from '../../runtime/pauses.js'
import type { Blobs } from '../../stores/blobs/store.js'
import { endpoint } from './endpoint.js'

export interface LocksOptions {
  formats: readonly Format[]
  open: (record: RepositoryRecord, principal: Principal) => Repository
  blobs: Pick<Blobs, 'has' | 'settled'>
}

/** Maximum number of versions in one request. A body holds 1 MiB. */
const MAX_LOCKED = 1000
const MAX_FILES = 2000
const SILENCE_MS = 20_000

const text = z.string().min(1).max(1024)
export const lockBody = z.strictObject({
  platform: z
    .string()
    .regex(/^[a-z0-9]+\/[a-z0-9]+$/, 'must be like linux/amd64')
    .optional(),
  items: z
    .array(
      z.strictObject({
        package: text,
        // Plain files have no versions.
        version: text.or(z.literal('')),
        files: z.array(z.strictObject({ name: text.optional(), sums: z.array(text).max(16) })).max(MAX_FILES),
      }),
    )
    .max(MAX_LOCKED),
})
type Body = z.output<typeof lockBody>

const foundShape = z
  .object({
    package: z.string(),
    version: z.string(),
    files: z.array(
      z.object({
        name: z.string(),
        state: z.enum(['held', 'fetched', 'missing', 'differs']),
        size: z.number().optional(),
        reason: z.string().optional(),
      }),
    ),
    reason: z.string().optional().meta({ description: 'Why nothing is known of the version' }),
  })
  .meta({ id: 'LockedState' })

export function lockEndpoints(options: LocksOptions) {
  return [
    endpoint({
      name: 'locks.ready',
      method: 'POST',
      path: '/api/v1/repositories/{key}/ready',
      summary: 'What of a lock file this machine could serve with nobody to ask',
      access: { repository: 'read' },
      asks: true,
      body: lockBody,
      reply: z.object({ items: z.array(foundShape) }),
      handle: async (ask) => {
        const holding = holdingOf(options, ask)
        const held = { ...holding, repository: holding.repository.held() }
        const items: LockedVersionState[] = []
        for await (const found of eachLocked(held, ask.body.items, findHeldFiles)) items.push(found)
        return { items }
      },
    }),
    endpoint({
      name: 'locks.prefetch',
      method: 'POST',
      path: '/api/v1/repositories/{key}/prefetch',
      summary: 'Brings what a lock file names to this machine; a line of JSON for each version, as it is done',
      access: { repository: 'read' },
      asks: true,
      body: lockBody,
      reply: 'raw',
      handle: async (ask) => jsonLinesReply(eachLocked(holdingOf(options, ask), ask.body.items, fetchLockedFiles)),
    }),
  ]
}

export interface LockRequest {
  repository: RepositoryRecord
  principal: Principal
  body: Body
  request: HttpRequest
}

/** Throws `invalid` if the repository's format has no lock files. */
export function holdingOf(
  { formats, open, blobs }: LocksOptions,
  { repository, principal, body, request }: LockRequest,
): LockFileContext {
  const lock = lockSupportOf(formats, repository)
  const platform = body.platform === undefined ? undefined : parsePlatform(body.platform)
  return { repository: open(repository, principal), lock, platform, blobs, signal: request.signal }
}

/** Sends an empty line now and then, so that nobody mistakes the long silence during a large file for a broken connection. */
export function jsonLinesReply(values: AsyncGenerator<object, void, undefined>): Reply {
  async function* lines(): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const value of withPauses(values, SILENCE_MS))
      yield Buffer.from(value ? `${JSON.stringify(value)}\n` : '\n')
  }
  return {
    status: 200,
    headers: { 'content-type': 'application/x-ndjson', 'cache-control': 'no-store' },
    body: lines(),
  }
}
