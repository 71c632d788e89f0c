/**
 * Asks a node at the URL that the primary lists, because the primary is too old to pass questions on. The node gets a temporary token that
 * can only read and is revoked afterwards, so that the user's own token is not sent to every address that a node reports.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client } from '../client.js'

const KNOWN_MS = 10_000
const AGAIN_MS = 100

export async function askDirectly<T>(primary: Client, url: string, ask: (node: Client) => Promise<T>): Promise<T> {
  const draft = { name: 'cairn prefetch', scopes: ['read'], expires_in_days: 1 }
  const { id, value } = await primary.call('POST /auth/tokens', { body: draft })
  try {
    const node = new Client({ url, token: value })
    await waitUntilTokenIsKnown(node)
    return await ask(node)
  } finally {
    await primary.call('DELETE /auth/tokens/{id}', { id })
  }
}

/** A new token reaches the node with the log, a moment later. */
async function waitUntilTokenIsKnown(client: Client): Promise<void> {
  const late = deadline(KNOWN_MS)
  for (;;) {
    try {
      await client.call('GET /auth/me')
      return
    } catch (error) {
      if (!(error instanceof RegistryError) || error.kind !== 'unauthenticated' || late.aborted) throw error
      await delay(AGAIN_MS)
    }
  }
}
