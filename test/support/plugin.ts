/** Plugins for tests, and a server on this machine for them to talk to. */
import { createHash } from 'node:crypto'
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

export function pluginSource(manifest: { name: string } & Record<string, unknown>, code: string): string {
  return `export const manifest = ${JSON.stringify({ version: '1.0.0', ...manifest })}\n${code}\n`
}

/** The body of a request that installs and enables a plugin. Its deadline is one that no busy machine misses. */
export function installing(source: string, choices: object = {}): object {
  return { source, sha256: sha256(source), is_enabled: true, deadline_ms: 60_000, ...choices }
}

export function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

export interface PluginServerRequest {
  method: string
  path: string
  headers: IncomingHttpHeaders
  body: string
}

export interface PluginServer {
  url: string
  /** With the port. */
  host: string
  received: PluginServerRequest[]
  /** At first: 200 without a body. */
  answer: (response: ServerResponse, request: PluginServerRequest) => void
  close(): Promise<void>
}

export async function openPluginServer(): Promise<PluginServer> {
  const server = createServer((request, response) => {
    let body = ''
    request.setEncoding('utf8').on('data', (chunk) => {
      body += chunk
    })
    request.on('end', () => {
      const got = { method: request.method ?? '', path: request.url ?? '', headers: request.headers, body }
      opened.received.push(got)
      opened.answer(response, got)
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const opened: PluginServer = {
    url: `http://${host}`,
    host,
    received: [],
    answer: (response) => response.end(),
    close: async () => {
      server.closeAllConnections()
      await new Promise((resolve) => server.close(resolve))
    },
  }
  return opened
}
