/** The node's end of one tunnel: a stream that stands in for a TCP connection to the primary's port for nodes. */
import { Duplex } from 'node:stream'
import { Pulse } from '../../runtime/pulse.js'
import { brokenOff, NoTunnelError, type OuterConnection, type TunnelReply } from './outer-connection.js'
import type { OuterPool } from './outer-pool.js'
import { Uplink } from './uplink.js'
import { CLOSED, FIRST_REPLY_MS, type TunnelStep } from './wire.js'

/** The first reply stays open after its first bytes. If it ends this soon after them, a proxy has held them back until its end. */
const HELD_MS = FIRST_REPLY_MS / 10
/** A balancer answers 408 on a connection that it closes, and a proxy 502 if the balancer has done so. */
const CLOSING = [408, 502]
/** An open tunnel gets one attempt more, because its transfers would break off. */
const [OPENING_ATTEMPTS, ATTEMPTS] = [2, 3]

export class Tunnel extends Duplex {
  /** As a socket counts them. */
  bytesRead = 0
  readonly #pool: OuterPool
  readonly #wanted = new Pulse()
  /** The connection on which the primary's bytes come. */
  #connection: OuterConnection | undefined
  #uplink: Uplink | undefined

  /** The tunnel opens with the first bytes that are written, which saves a round trip. */
  constructor(pool: OuterPool, connection: OuterConnection) {
    super({ allowHalfOpen: false, readableHighWaterMark: 256 * 1024 })
    this.#pool = pool
    this.#connection = connection
  }

  override _write(chunk: Buffer, _: unknown, done: () => void): void {
    if (this.#uplink) this.#uplink.write(chunk, done)
    else this.#run(chunk, done).catch((error: unknown) => this.#fail(error))
  }

  override _read(): void {
    this.#wanted.beat()
  }

  override _final(done: () => void): void {
    if (this.#uplink && !this.readableEnded) this.#uplink.flush(done)
    else done()
  }

  /** The primary closes its end when a reply breaks off. */
  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    // A tunnel that is given up without any answer may have taken one of many dead connections.
    if (this.bytesRead === 0) this.#pool.renew()
    this.#uplink?.close()
    this.#connection?.close()
    this.#wanted.beat()
    done(error)
  }

  async #run(hello: Buffer, opened: () => void): Promise<void> {
    const { id, body } = await this.#request({ verb: 'open' }, hello)
    this.#uplink = new Uplink(this.#pool, id, hello.length, (error) => this.#fail(error))
    opened()
    const verb = (await this.#pass(body)) < HELD_MS ? 'poll' : 'receive'
    for (;;) {
      const { status, body } = await this.#request({ verb, id, offset: this.bytesRead })
      if (status === CLOSED) return this.#end(body)
      if (status !== 200) throw brokenOff()
      await this.#pass(body)
    }
  }

  /** Returns the milliseconds from the first bytes to the end. */
  async #pass(body: TunnelReply['body']): Promise<number> {
    let firstMs: number | undefined
    for await (const chunk of body) {
      firstMs ??= performance.now()
      this.bytesRead += chunk.length
      if (!this.push(chunk) && !this.destroyed) await this.#wanted.next()
    }
    return firstMs === undefined ? Number.POSITIVE_INFINITY : performance.now() - firstMs
  }

  async #end(body: TunnelReply['body']): Promise<void> {
    await body.dump()
    if (this.#connection) this.#pool.give(this.#connection)
    this.#connection = undefined
    this.push(null)
  }

  /** A balancer may close a connection just as a request sets out, so it is repeated. */
  async #request(step: TunnelStep, body?: Buffer, attempt = 1): Promise<TunnelReply> {
    if (this.destroyed) throw brokenOff()
    if (!this.#connection?.isOpen) this.#connection = await this.#pool.take()
    if (this.destroyed) this.#connection.close()
    try {
      return await this.#connection.request(step, body)
    } catch (error) {
      const isLast = attempt === (step.verb === 'open' ? OPENING_ATTEMPTS : ATTEMPTS)
      if (isLast || (error instanceof NoTunnelError && !CLOSING.includes(error.status))) throw error
      this.#pool.renew()
      return this.#request(step, body, attempt + 1)
    }
  }

  /** Once the tunnel is open, every failure is that of a connection which broke. */
  #fail(error: unknown): void {
    if (this.#uplink && error instanceof NoTunnelError) this.#pool.onRefusal(error)
    this.destroy(!this.#uplink && error instanceof Error ? error : brokenOff())
  }
}
