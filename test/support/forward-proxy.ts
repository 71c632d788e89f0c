/** A company's proxy on loopback. It resolves every name to 127.0.0.1. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, request } from 'node:http'
import { type AddressInfo, connect, type Socket } from 'node:net'

export interface ForwardProxy {
  /** Host and port. */
  host: string
  /** Such as `CONNECT registry.test:443`, also for requests that were refused. */
  asked: string[]
  close(): Promise<void>
}

interface ProxyRules {
  /** `user:password` */
  login?: string
  challenge?: string
  /** The answer to every request. */
  status?: number
  /** It takes requests for http addresses, and never answers. */
  isSilent?: boolean
}

export async function forwardProxy({
  login,
  challenge = 'Basic',
  status,
  isSilent,
}: ProxyRules = {}): Promise<ForwardProxy> {
  const asked: string[] = []
  const sockets = new Set<Socket>()
  const refusalOf = ({ method, url, headers }: IncomingMessage): number | undefined => {
    asked.push(`${method} ${url}`)
    return login !== undefined && headers['proxy-authorization'] !== `Basic ${btoa(login)}` ? 407 : status
  }
  const server = createServer((incoming, outgoing) => {
    if (isSilent) return
    const refusal = refusalOf(incoming)
    if (refusal) return void outgoing.writeHead(refusal, { 'proxy-authenticate': challenge }).end('<html>No</html>')
    const { port, pathname, search } = new URL(incoming.url ?? '')
    const { method = 'GET', headers } = incoming
    const passed = request(
      { host: '127.0.0.1', port, path: pathname + search, method, headers, agent: false },
      (reply) => reply.pipe(outgoing.writeHead(reply.statusCode ?? 502, reply.headers)),
    )
    incoming.pipe(passed.on('error', () => outgoing.writeHead(503).end()))
  })
  server.on('connection', (socket) => sockets.add(socket.on('error', () => undefined)))
  server.on('connect', (incoming: IncomingMessage, socket: Socket) => {
    const refusal = refusalOf(incoming)
    if (refusal) return void socket.end(`HTTP/1.1 ${refusal} No\r\nProxy-Authenticate: ${challenge}\r\n\r\n`)
    const behind = connect(Number(incoming.url?.split(':').at(-1)), '127.0.0.1', () => {
      socket.write('HTTP/1.1 200 Connection established\r\n\r\n')
      socket.pipe(behind).pipe(socket)
    })
    sockets.add(behind.on('error', () => socket.end('HTTP/1.1 503 No\r\n\r\n')))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    host: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    asked,
    close: async () => {
      for (const socket of sockets) socket.destroy()
      await once(server.close(), 'close')
    },
  }
}
