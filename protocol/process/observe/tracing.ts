/** Traces by OpenTelemetry, as the parts see them. traces/open.ts decides whether they are on. */
import type { serve } from '../../http/engine/server.js'

/** Each function wraps a port, so that its calls become spans while a sampled request is being answered. */
export interface Tracing {
  /** `callers`: who sends requests to the port. */
  serve(open: typeof serve, callers: 'clients' | 'nodes'): typeof serve
  mesh<T extends MeshPort>(mesh: T): T
  database<T extends DatabasePort>(pool: T): T
  bucket<T>(bucket: string, operation: string, send: () => Promise<T>): Promise<T>
}

export interface Queryable {
  query(...asked: never[]): unknown
}

export interface DatabasePort extends Queryable {
  connect(): Promise<Queryable>
}

export interface MeshPort {
  member(peer: string): { certificate: { name: string } } | undefined
  request(peer: string, name: string, payload: Uint8Array, options: { signal: AbortSignal }): AsyncIterable<Uint8Array>
  handle(
    name: string,
    handler: (from: unknown, payload: Buffer, signal: AbortSignal) => AsyncIterable<Uint8Array>,
  ): void
}

export interface TracedPart {
  part: 'primary' | 'node'
  version: string
  /** Tells the processes of one part apart. Default: the name of the machine. */
  name?: string
  /** Whether a host outside the fleet is told the ids of traces. */
  isInHouse?: (host: string) => boolean
}

export type TraceEnvironment = Readonly<Record<string, string | undefined>>
