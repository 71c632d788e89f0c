/**
 * The line between nodes and a primary of the tests, which can hold chosen requests back. It ends TLS with that primary's key, so a test
 * can say what is slow, and need not measure time.
 */
import { readFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer as createHttps, request } from 'node:https'
import { createServer, type Server, type Socket } from 'node:net'
import { join } from 'node:path'

export class HoldingLine {
  /** Connections are accepted and get no byte, as behind a proxy whose server is dead. */
  isDead = false
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  readonly #secured = new Set<Socket>()
  readonly #primaryPort: number
  #holds: RegExp | undefined
  #held: (() => void)[] = []

  private constructor(primaryData: string, primaryPort: number) {
    this.#primaryPort = primaryPort
    const [key, cert] = ['tls.pem', 'tls.crt'].map((name) => readFileSync(join(primaryData, 'keys', name)))
    const tls = createHttps({ key, cert }, (incoming, outgoing) => this.#take(incoming, outgoing))
    tls.on('secureConnection', (socket) => this.#secured.add(socket.on('close', () => this.#secured.delete(socket))))
    this.#server = createServer((socket) => {
      this.#sockets.add(socket)
      socket.on('error', () => undefined).on('close', () => this.#sockets.delete(socket))
      if (!this.isDead) tls.emit('connection', socket)
    })
  }

  static async open(port: number, primary: { data: string; port: number }): Promise<HoldingLine> {
    const line = new HoldingLine(primary.data, primary.port)
    await new Promise<void>((resolve) => line.#server.listen(port, '127.0.0.1', resolve))
    return line
  }

  /** Holds back the requests whose path and query match. */
  hold(paths: RegExp): void {
    this.#holds = paths
  }

  /** Passes on everything, also what was held back. */
  release(): void {
    this.#holds = undefined
    for (const pass of this.#held.splice(0)) pass()
  }

  /** The connections that are open carry no more replies, as when a router has forgotten them. New ones work. */
  freeze(): void {
    for (const socket of this.#secured) socket.write = () => true
  }

  /** Ends the connections that are open. */
  drop(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  async close(): Promise<void> {
    this.drop()
    await new Promise((resolve) => this.#server.close(resolve))
  }

  #take(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const { method = 'GET', headers, url: path = '/' } = incoming
    const pass = () => {
      if (incoming.socket.destroyed) return
      const to = { host: '127.0.0.1', port: this.#primaryPort, rejectUnauthorized: false, agent: false }
      const passed = request({ ...to, method, path, headers }, (reply) => {
        outgoing.writeHead(reply.statusCode ?? 502, reply.headers)
        reply.on('error', () => outgoing.destroy()).pipe(outgoing)
      })
      passed.on('error', () => outgoing.destroy())
      outgoing.on('close', () => passed.destroy())
      incoming.pipe(passed)
    }
    if (this.#holds?.test(path)) this.#held.push(pass)
    else pass()
  }
}
