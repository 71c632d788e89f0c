/** A server on this machine that receives webhooks. A test says how it answers, and sees what arrived. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text as readText } from 'node:stream/consumers'

export interface ReceivedEvent {
  path: string
  headers: IncomingMessage['headers']
  text: string
  /** The parsed body. */
  event: { id: string; type: string; subject: string; source: string; data: Record<string, unknown> }
}

export interface Receiver {
  url: string
  /** In order of arrival. */
  received: ReceivedEvent[]
  /** How the next requests are answered. At first: 204. */
  answer: (response: ServerResponse, got: ReceivedEvent) => void
  types(): string[]
  close(): Promise<void>
}

export async function openReceiver(): Promise<Receiver> {
  const server = createServer(async (request, response) => {
    // A primary that stops breaks off its delivery.
    const text = await readText(request).catch(() => undefined)
    if (text === undefined) return
    const got = { path: request.url ?? '', headers: request.headers, text, event: JSON.parse(text || '{}') }
    receiver.received.push(got)
    receiver.answer(response, got)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const receiver: Receiver = {
    url: `http://127.0.0.1:${port}`,
    received: [],
    answer: (response) => response.writeHead(204).end(),
    types: () => receiver.received.map(({ event }) => event.type),
    close: async () => {
      server.closeAllConnections()
      await new Promise((resolve) => server.close(resolve))
    },
  }
  return receiver
}
