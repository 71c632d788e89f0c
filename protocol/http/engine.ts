/**
 * The interface between this folder and an HTTP library. An engine listens, parses requests, rejects what its parser cannot read, and
 * passes everything else on as a request head and an Outlet. test/protocol/http tests all engines for the same behaviour.
 */
import type { Outlet } from './outlet.js'
import type { TlsFiles } from './tls-files.js'

export interface Engine {
  readonly name: 'uws' | 'node'
  /** Throws `unavailable` when the port cannot be opened, `invalid` when the key or certificate cannot be used. */
  listen(options: ListenOptions, accept: Accept): Promise<OpenPort>
}

export interface ListenOptions {
  host: string
  /** 0: any free port. */
  port: number
  tls: TlsFiles | undefined
  /** Maximum size of the request line and all headers together. */
  maxHeaderBytes: number
}

/** Receives each request. Must not throw. */
export type Accept = (out: Outlet, head: RequestHead) => void

export interface RequestHead {
  version: '1.0' | '1.1' | '2'
  method: string
  /** Begins with '/', or is '*'. Neither decoded nor normalised. */
  path: string
  /** Without '?'. */
  query: string
  /** Names are in lowercase. `host` is the authority that the request names. A body without a known length has `transfer-encoding`. */
  headers: ReadonlyMap<string, string>
  /** The fault in the head, if there is one. */
  fault: RequestFault | undefined
}

export interface RequestFault {
  status: 400 | 408 | 413 | 414 | 417 | 431 | 501 | 505
  detail: string
}

export interface OpenPort {
  readonly port: number
  /** Reads the key and certificate again. Open connections keep the old ones. */
  renew(): Promise<void>
  /** Stops accepting new connections. */
  stop(): void
  /** Closes all connections. */
  sever(): void
}
