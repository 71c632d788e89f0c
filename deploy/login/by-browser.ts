/** Logs in through the console: shows a code, opens the page at which the user types it, and waits for their decision. */

import { setTimeout as delay } from 'node:timers/promises'
import { clientUrl } from '../../protocol/rest/shapes/addresses.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Client } from '../client.js'
import type { ReplyOf, RequestBodyOf } from '../routes.js'
import type { Terminal } from '../terminal.js'
import { serveCodePage } from './code-page.js'
import type { MachineLogin } from './machine.js'
import { browserCommand, openBrowser } from './open-browser.js'

export const NO_PAGE = 'no_login_page'
const LONGEST_WAIT_SECONDS = 1800
const LONGEST_PAUSE_MS = 10_000

export async function logInByBrowser(
  client: Client,
  body: RequestBodyOf<'POST /auth/browser'>,
  terminal: Terminal,
): Promise<MachineLogin> {
  const begun = await client.call('POST /auth/browser', { body })
  const { verification_uri: pageUrl = '', user_code: code = '' } = begun ?? {}
  // Both go to a terminal, a page and another program.
  if (!clientUrl.safeParse(pageUrl).success || !/^[A-Z-]{4,20}$/.test(code))
    throw new RegistryError('upstream', `${client.url} has named no usable page for the log-in`, { code: NO_PAGE })
  terminal.err.write(`Open ${pageUrl} in a browser, and type this code there:\n\n    ${code}\n\n`)
  const browser = browserCommand(terminal)
  const shown = browser && !terminal.watched ? await serveCodePage(code, pageUrl) : undefined
  try {
    if (browser) openBrowser(browser, shown?.url ?? pageUrl, terminal)
    return await decision(client, begun)
  } finally {
    shown?.close()
  }
}

/** The pause grows, because the waiting laptops of an office share one address, and its rate limit, with the people who approve them. */
export function pollPauseMs(intervalSeconds: number, waitedMs: number): number {
  return Math.max(1000, 1000 * (intervalSeconds || 1), Math.min(waitedMs / 5, LONGEST_PAUSE_MS))
}

async function decision(
  client: Client,
  { device_code, expires_in, interval }: ReplyOf<'POST /auth/browser'>,
): Promise<MachineLogin> {
  const startMs = performance.now()
  const endMs = startMs + Math.min(expires_in, LONGEST_WAIT_SECONDS) * 1000
  while (performance.now() < endMs) {
    await delay(pollPauseMs(interval, performance.now() - startMs))
    try {
      return await client.call('POST /auth/browser/token', { body: { device_code } })
    } catch (error) {
      // The network may be away for a moment, as when the user joins a VPN to reach the identity provider.
      const isPassing = ({ code, kind }: RegistryError) =>
        code === 'authorization_pending' || ['unavailable', 'throttled', 'upstream'].includes(kind)
      if (!(error instanceof RegistryError && isPassing(error))) throw error
    }
  }
  throw new RegistryError('forbidden', 'The code has expired; log in again')
}
