/**
 * Sends the audit trail to a syslog server, as RFC 5424 messages with each row as JSON, over UDP (RFC 5426), or over TCP (RFC
 * 6587) or TLS (RFC 5425) with octet counting. Rows wait in a bounded queue while the server is unreachable. Rows that do not
 * fit are counted and dropped; they remain in the trail itself and can be fetched with `cairn audit export`.
 */
import { createSocket, type Socket as Datagrams } from 'node:dgram'
import { connect, isIP, type Socket } from 'node:net'
import { hostname } from 'node:os'
import { connect as connectTls } from 'node:tls'
import { unbracketed } from '../../../protocol/http/address.js'
import type { RecordedAuditRow } from './audit.js'

export interface SyslogOptions {
  /** `udp://host:514`, `tcp://host:601` or `tls://host:6514`. */
  url: URL
  /** Called once when an outage begins: the server cannot be reached, or the queue is full. */
  onOutage: (sentence: string, error?: unknown) => void
  /** Called once when the outage is over and no row waits any more. */
  onRecovery: (outage: { dropped: number }) => void
  /** Maximum number of waiting rows. Default 10,000. */
  limit?: number
  /** Delay between two connection attempts. Default 5,000. */
  retryMs?: number
}

const PORTS: Readonly<Record<string, number>> = { 'udp:': 514, 'tcp:': 601, 'tls:': 6514 }
const LIMIT = 10_000
const RETRY_MS = 5_000
const CONNECT_MS = 10_000
const LAST_MS = 1_000
/** Facility 13 (log audit), with severity 5 (notice) or 4 (warning). */
const DONE = 13 * 8 + 5
const REFUSED = 13 * 8 + 4

export class Syslog {
  readonly #options: SyslogOptions
  readonly #queue: string[] = []
  readonly #host = hostname().slice(0, 255) || '-'
  #wire: Socket | undefined
  #datagrams: Datagrams | undefined
  #connecting = false
  #retry: NodeJS.Timeout | undefined
  #isOutage = false
  #dropped = 0
  #closed = false

  constructor(options: SyslogOptions) {
    this.#options = options
    if (options.url.protocol === 'udp:')
      this.#datagrams = createSocket(options.url.hostname.startsWith('[') ? 'udp6' : 'udp4').on('error', (error) =>
        this.#unreachable(error),
      )
    this.#datagrams?.unref()
  }

  /** Never waits and never throws. */
  send(row: RecordedAuditRow): void {
    if (this.#closed) return
    const message = format(row, this.#host)
    if (this.#datagrams) {
      const { hostname: host, port, protocol } = this.#options.url
      this.#datagrams.send(message, Number(port) || (PORTS[protocol] ?? 0), unbracketed(host), (error) =>
        error ? this.#unreachable(error) : this.#recovered(),
      )
      return
    }
    if (this.#queue.length >= (this.#options.limit ?? LIMIT)) {
      this.#dropped++
      this.#outage('the queue of audit rows for the syslog server is full')
      return
    }
    this.#queue.push(`${Buffer.byteLength(message)} ${message}`)
    this.#flush()
  }

  /** Number of rows dropped during this outage. */
  get dropped(): number {
    return this.#dropped
  }

  async close(): Promise<void> {
    this.#closed = true
    clearTimeout(this.#retry)
    this.#datagrams?.close()
    const wire = this.#wire
    if (!wire) return
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, LAST_MS)
      wire.end(() => {
        clearTimeout(timer)
        resolve()
      })
    })
    wire.destroy()
  }

  /** Rows already handed to a connection that breaks may be lost. The others are sent over the next connection. */
  #flush(): void {
    const wire = this.#wire
    if (!wire) this.#connect()
    else {
      while (this.#queue.length > 0 && !wire.writableNeedDrain) wire.write(this.#queue.shift() ?? '')
      if (this.#queue.length === 0) this.#recovered()
    }
  }

  #connect(): void {
    if (this.#connecting || this.#closed || this.#retry) return
    this.#connecting = true
    const { hostname: host, port: given, protocol } = this.#options.url
    const port = Number(given) || (PORTS[protocol] ?? 0)
    const name = unbracketed(host)
    const wire =
      protocol === 'tls:'
        ? connectTls({ host: name, port, ...(isIP(name) === 0 && { servername: name }) })
        : connect({ host: name, port })
    wire.setTimeout(CONNECT_MS, () => wire.destroy(new Error('the syslog server does not answer')))
    wire.once(protocol === 'tls:' ? 'secureConnect' : 'connect', () => {
      wire.setTimeout(0)
      this.#connecting = false
      this.#wire = wire
      this.#flush()
    })
    wire.on('drain', () => this.#flush())
    // The server sends no data, but reading is needed to notice the end of the connection.
    wire.on('data', () => undefined)
    wire.on('error', (error) => this.#unreachable(error))
    wire.on('close', () => this.#lost())
    wire.unref()
  }

  #lost(): void {
    this.#connecting = false
    this.#wire = undefined
    if (this.#closed) return
    this.#retry = setTimeout(() => {
      this.#retry = undefined
      if (this.#queue.length > 0 || this.#isOutage) this.#connect()
    }, this.#options.retryMs ?? RETRY_MS).unref()
  }

  #unreachable(error: unknown): void {
    this.#outage('the syslog server cannot be reached', error)
  }

  #outage(sentence: string, error?: unknown): void {
    if (this.#isOutage || this.#closed) return
    this.#isOutage = true
    this.#options.onOutage(sentence, error)
  }

  #recovered(): void {
    if (!this.#isOutage) return
    const dropped = this.#dropped
    this.#isOutage = false
    this.#dropped = 0
    this.#options.onRecovery({ dropped })
  }
}

/** `<PRI>1 TIMESTAMP HOSTNAME APP-NAME PROCID MSGID STRUCTURED-DATA MSG` */
function format(row: RecordedAuditRow, host: string): string {
  const { id, at, who, action, subject, outcome, requestId, remote, detail, hash } = row
  const priority = outcome === 'ok' || outcome === 'begun' ? DONE : REFUSED
  const name = action.replace(/[^\x21-\x7e]/g, '').slice(0, 32) || '-'
  const document = { id, at, username: who, action, subject, outcome, request_id: requestId, remote, detail, hash }
  return `<${priority}>1 ${at} ${host} cairn ${process.pid} ${name} - ${JSON.stringify(document)}`
}
