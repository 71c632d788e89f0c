/**
 * Learns the keys of a primary that this node has no join token for. The connection cannot be pinned yet, so nothing secret is sent, and
 * the reply is believed only for its proof (protocol/registry/access/join-secret.ts).
 */

import { setTimeout as delay } from 'node:timers/promises'
import { type buildConnector, Client, errors } from 'undici'
import { z } from 'zod'
import { ANY_KEY, WrongKeyError } from '../../protocol/contract/trust/pinned.js'
import type { ConnectionSettings, SharedJoin } from '../../protocol/process/settings.js'
import { type PinnedKeys, primaryProof } from '../../protocol/registry/access/join-secret.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { isSameSecret } from '../../protocol/runtime/same-secret.js'
import { firstWay } from '../link/first-way.js'
import { limited } from '../link/link.js'
import { WayFinder } from '../link/way-finder.js'
import { NoWayError, type Way } from '../link/ways.js'
import { unreachableError } from './unreachable.js'

const replySchema = z.object({ logKey: z.string().length(43), tlsPin: z.string().length(43), proof: z.string() })
const MAX_REPLY_BYTES = 4096
const ATTEMPT_MS = 12_000
const RETRY_MS = 500
const PATIENCE_MS = 60_000

/**
 * Waits for the primary, which often starts together with its nodes. Throws `unavailable` if it does not answer in time, and
 * `unauthenticated` if it does not have the same secret.
 */
export async function primaryKeys(
  { url, secret }: SharedJoin,
  patienceMs = PATIENCE_MS,
  settings?: ConnectionSettings,
): Promise<PinnedKeys> {
  const [port, finder, end] = [new URL(url), new WayFinder({ settings }), deadline(patienceMs)]
  const otherSecret = new RegistryError(
    'unauthenticated',
    `The primary at ${url} does not have the same CAIRN_JOIN_SECRET`,
  )
  const attempt = async (way: Way): Promise<PinnedKeys> => {
    const keys = await ask(url, finder.connectorOn(way, port, ANY_KEY))
    if (!keys || !isSameSecret(keys.proof, primaryProof(secret, keys))) throw otherSecret
    return keys
  }
  try {
    for (;;) {
      try {
        return (await firstWay(port, finder.waysTo(port), { attempt })).result
      } catch (error) {
        if (!(error instanceof NoWayError)) throw error
        if (error.failed.some(({ error }) => error === otherSecret)) throw otherSecret
        // A directory locks an account whose password is tried again and again.
        if (end.aborted || error.first.kind === 'proxy_password') throw unreachableError(url, 'setting', error)
        await delay(RETRY_MS)
      }
    }
  } finally {
    finder.close()
  }
}

/** undefined: the primary has no secret at all. */
async function ask(url: string, connect: buildConnector.connector): Promise<z.infer<typeof replySchema> | undefined> {
  const client = new Client(url, { connect })
  try {
    const reply = await client.request({ method: 'GET', path: '/fleet/v1/keys', signal: deadline(ATTEMPT_MS) })
    const keys = replySchema.safeParse(jsonIn(await limited(reply.body, MAX_REPLY_BYTES).catch(() => ''))).data
    if (keys || reply.statusCode === 401) return keys
    throw reply.statusCode >= 500 ? new errors.SocketError('The primary cannot answer yet') : new WrongKeyError()
  } finally {
    await client.destroy()
  }
}
