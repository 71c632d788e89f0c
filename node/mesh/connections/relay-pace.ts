/**
 * Applies a node's bandwidth limits to what it passes on as a relay (relay.ts). Each byte counts as a download from one peer and as an upload
 * to the other. The bytes that wait here are bounded by the windows of the streams inside the relayed connection.
 */
import type { CircuitRelayService } from '@libp2p/circuit-relay-v2'
import type { AbortOptions, Connection, Stream } from '@libp2p/interface'
import { messageStreamToDuplex } from '@libp2p/utils'
import type { BandwidthLimits } from '../bandwidth-limits.js'

export type RelayLimits = Pick<BandwidthLimits, 'download' | 'upload'>

type RelayedChunk = { subarray(): Uint8Array }
type RelayedChunks = Iterable<RelayedChunk> | AsyncIterable<RelayedChunk>

/** The part that libp2p's own type leaves out. `stopHop` opens the stream to the target, which is then piped to that of the dialer. */
interface RelayInternals {
  handleConnect(hop: { connection: Connection }, options: AbortOptions): Promise<void>
  stopHop(stop: { connection: Connection }, options: AbortOptions): Promise<Stream | PacedStream | undefined>
}

interface PacedStream {
  source: AsyncIterable<Uint8Array>
  sink(chunks: RelayedChunks): Promise<void>
  abort(error: Error): void
}

/** Small slices keep a slow connection from looking dead (ping.ts). */
const SLICE_BYTES = 16_384

export function paceRelay(service: CircuitRelayService, limits: RelayLimits): void {
  const relay = service as CircuitRelayService & RelayInternals
  const [handleConnect, stopHop] = [relay.handleConnect.bind(relay), relay.stopHop.bind(relay)]
  /** libp2p passes the options of the one call on to the other. */
  const dialers = new WeakMap<AbortOptions, string>()
  relay.handleConnect = (hop, options) => {
    dialers.set(options, hop.connection.remotePeer.toString())
    return handleConnect(hop, options)
  }
  relay.stopHop = async (stop, options) => {
    const stream = await stopHop(stop, options)
    const [dialer = '', target] = [dialers.get(options), stop.connection.remotePeer.toString()]
    return stream && 'send' in stream ? pacedStream(stream, dialer, target, limits) : stream
  }
}

function pacedStream(stream: Stream, dialer: string, target: string, limits: RelayLimits): PacedStream {
  const { source, sink } = messageStreamToDuplex(stream)
  const ended = new AbortController()
  async function* paced(chunks: RelayedChunks, from: string, to: string): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of chunks) {
      const bytes = chunk.subarray()
      for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
        const slice = bytes.subarray(at, at + SLICE_BYTES)
        await limits.download(from, slice.length, ended.signal)
        await limits.upload(to, slice.length, ended.signal)
        yield slice
      }
    }
  }
  return {
    source: paced(source, target, dialer),
    sink: (chunks) => sink(paced(chunks, dialer, target)),
    abort: (error) => {
      ended.abort(error)
      stream.abort(error)
    },
  }
}
