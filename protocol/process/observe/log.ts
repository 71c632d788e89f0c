/**
 * Writes JSON lines to standard output. A request is logged if it changes something, fails, is slow, or has an id that its client chose;
 * at level `debug`, all requests are. Headers and queries are not logged, because they may contain credentials.
 */
import { type DestinationStream, type Logger, pino } from 'pino'
import { RegistryError } from '../../runtime/errors.js'
import { standardOutput } from './standard-output.js'

export type { DestinationStream, Logger }

export interface RequestLine {
  id: string
  /** Whether the client chose the id, so that it can find the request in the log. */
  traced: boolean
  method: string
  path: string
  status: number
  ms: number
  bytes: number
  remote: string
  error?: unknown
}

const SLOW_MS = 1000
const CUT = 499

export function logger(part: string, level: string, to?: DestinationStream): Logger {
  const timestamp = () => `,"time":"${new Date().toISOString()}"`
  return pino({ level, base: { part, pid: process.pid }, timestamp }, to ?? standardOutput)
}

export function logRequest(log: Logger, line: RequestLine): void {
  const { id, traced, method, path, status, ms, bytes } = line
  const read = method === 'GET' || method === 'HEAD'
  // The client sees only that its connection ended, so the reason is nowhere else.
  const isBrokenOff = status === CUT && line.error !== undefined && read
  // A build writes thousands of entries to its cache, and each entry records its writer.
  const isRoutine = read || (status < 300 && path.startsWith('/cache/'))
  const notable = !isRoutine || traced || status >= 500 || isBrokenOff || ms >= SLOW_MS
  if (!notable && !log.isLevelEnabled('debug')) return
  // Read the address only here, because it costs as much as a small reply.
  const fields = { id, method, path: masked(path), status, ms: Math.round(ms * 10) / 10, bytes, remote: line.remote }
  if (isBrokenOff) log.warn({ ...fields, ...errorFields(line.error) }, 'request')
  else log[notable ? 'info' : 'debug'](fields, 'request')
}

/** Some clients put a token into the path (`npm logout` does). */
export function masked(path: string): string {
  return path.includes('cairn') ? path.replace(/cairn_[A-Za-z0-9_-]{8,}/g, 'cairn_***') : path
}

/** Log fields for an error: its sentence, its kind, and the chain of causes with their stacks. For operators only. */
export function errorFields(error: unknown): Record<string, unknown> {
  if (!(error instanceof Error)) return { error: String(error) }
  const cause = error.cause === undefined ? {} : { cause: errorFields(error.cause) }
  return error instanceof RegistryError
    ? { error: error.message, kind: error.kind, ...cause }
    : { error: error.message, stack: error.stack, ...cause }
}
