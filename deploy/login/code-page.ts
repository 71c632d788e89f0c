/**
 * Shows the code of a log-in in the browser, for a command that device management has started without a terminal. The page is served on
 * loopback at a secret path, so it proves as a terminal does that the code belongs to this machine.
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

/** Neither `code` nor `pageUrl` has a character that means something in HTML. */
export async function serveCodePage(code: string, pageUrl: string): Promise<{ url: string; close(): void }> {
  const path = `/${randomUUID()}`
  const page = `<!doctype html><html lang="en"><meta charset="utf-8"><title>Connect this computer</title>
<body style="font: 1.1rem system-ui; max-width: 30rem; margin: 4rem auto"><h1>Connect this computer</h1>
<p>Cairn is setting up the package managers on this computer. Its code is:</p>
<p style="font: 2rem monospace">${code}</p>
<p><a href="${pageUrl}" target="_blank" rel="noreferrer">Open ${pageUrl}</a>, and type the code there.</p></html>`
  const server = createServer(({ url }, reply) => {
    if (url === path) reply.writeHead(200, { 'content-type': 'text/html', 'cache-control': 'no-store' }).end(page)
    else reply.writeHead(404).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`,
    close: () => server.close().closeAllConnections(),
  }
}
