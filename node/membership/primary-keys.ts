/**
 * Learns the keys of a primary that this node has no join token for. The connection cannot be pinned yet, so nothing secret is sent, and
 * the reply is believed only for its proof (protocol/registry/access/join-secret.ts).
 */

import { setTimeout as delay } from 'node:timers/promises'
import { Client } from 'undici'
import { z } from 'zod'
import type { SharedJoin } from '../../protocol/process/settings.js'
import { type PinnedKeys, primaryProof } from '../../protocol/registry/access/join-secret.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { isSameSecret } from '../../protocol/runtime/same-secret.js'
import { limited } from '../link/link.js'
import { unreachableError } from './unreachable.js'

const replySchema = z.object({ logKey: z.string().length(43), tlsPin: z.string().length(43), proof: z.string() })
const MAX_REPLY_BYTES = 4096
const ATTEMPT_MS = 5_000
const RETRY_MS = 500
const PATIENCE_MS = 60_000

/**
 * Waits for the primary, which often starts together with its nodes. Throws `unavailable` if it does not answer in time, and
 * `unauthenticated` if it does not have the same secret.
 */
export async function primaryKeys({ url, secret }: SharedJoin, patienceMs = PATIENCE_MS): Promise<PinnedKeys> {
  const reply = replySchema.safeParse(jsonIn(await askWithRetries(url, deadline(patienceMs)))).data
  if (reply && isSameSecret(reply.proof, primaryProof(secret, reply))) return reply
  throw new RegistryError('unauthenticated', `The primary at ${url} does not have the same CAIRN_JOIN_SECRET`)
}

async function askWithRetries(url: string, end: AbortSignal): Promise<string> {
  for (;;) {
    try {
      return await ask(url)
    } catch (cause) {
      if (end.aborted) throw unreachableError(url, 'setting', cause)
      await delay(RETRY_MS)
    }
  }
}

async function ask(url: string): Promise<string> {
  const client = new Client(url, { connect: { rejectUnauthorized: false, timeout: ATTEMPT_MS } })
  try {
    const reply = await client.request({ method: 'GET', path: '/fleet/v1/keys', signal: deadline(ATTEMPT_MS) })
    if (reply.statusCode >= 500) throw new RegistryError('unavailable', `The primary answered ${reply.statusCode}`)
    return await limited(reply.body, MAX_REPLY_BYTES)
  } finally {
    await client.destroy()
  }
}
