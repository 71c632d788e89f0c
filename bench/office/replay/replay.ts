/**
 * The upstreams of the bench. They speak TLS with HTTP/2 and HTTP/1.1 where the public ones do, and answer from memory. Each real origin
 * has a fixed port, and keeps its paths. What has not been recorded yet is recorded when it is first asked for.
 */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http'
import { createSecureServer, type Http2ServerRequest } from 'node:http2'
import type { Server, Socket } from 'node:net'
import { join } from 'node:path'
import type { Rig } from '../../rig/rig.js'
import type { OfficeNetwork } from '../network.js'
import { type ReplayCertificates, replayCertificates } from './certificates.js'
import { listenerOn } from './listener.js'
import { Recorder } from './recorder.js'
import { emptyRecording, type Recording, replyTo } from './recording.js'
import { realRegistry } from './registries.js'

export type UpstreamFormat = (typeof FORMATS)[number]

export interface UpstreamCounts {
  /** The primary's requests, except for those that were answered with 304. */
  requests: number
  /** The primary's requests that were answered with 304. */
  confirmations: number
  /** The bytes of the bodies that the primary was sent. */
  bytes: number
  /** Rises whenever anybody's request has to wait for the real registry. */
  recorded: number
}

export interface ReplayedUpstream {
  /** The address that a client takes, without a slash at its end. */
  url: string
  counts: UpstreamCounts
  /** The time of the primary's last request, on the clock of `performance.now`. */
  lastAskedAt: number
  /** Replies that the bench has made itself, by path. */
  made: Map<string, Recording>
  recording(path: string): Promise<Recording>
}

type ReplayRequest = IncomingMessage | Http2ServerRequest

interface ReplayResponse {
  writeHead(status: number, headers: OutgoingHttpHeaders): unknown
  end(body: Buffer): unknown
}

/** The order decides the ports, which recordings and lock files contain. */
const FORMATS = ['npm', 'pypi', 'cargo', 'maven', 'go', 'debian', 'conda', 'docker'] as const
const FIRST_PORT = 4430
const KEEP_ALIVE_MS = 120_000

export class Replay {
  readonly authority: string
  readonly #rig: Rig
  readonly #network: OfficeNetwork
  readonly #inputs: string
  readonly #certificates: ReplayCertificates
  readonly #upstreams = new Map<UpstreamFormat, Promise<ReplayedUpstream>>()

  static async open(rig: Rig, network: OfficeNetwork, inputs: string): Promise<Replay> {
    return new Replay(rig, network, inputs, await replayCertificates(inputs))
  }

  private constructor(rig: Rig, network: OfficeNetwork, inputs: string, certificates: ReplayCertificates) {
    this.authority = certificates.authority
    this.#rig = rig
    this.#network = network
    this.#inputs = inputs
    this.#certificates = certificates
  }

  /** Starts the format's upstream when it is first needed. */
  upstream(format: UpstreamFormat): Promise<ReplayedUpstream> {
    const upstream = this.#upstreams.get(format) ?? this.#start(format)
    this.#upstreams.set(format, upstream)
    return upstream
  }

  async #start(format: UpstreamFormat): Promise<ReplayedUpstream> {
    const port = FIRST_PORT + 2 * FORMATS.indexOf(format)
    // Debian's mirrors speak plain HTTP. Node's server also fails some of apt's pipelined requests if they come with TLS.
    const scheme = format === 'debian' ? 'http' : 'https'
    const originAt = (at: number): string => `${scheme}://${this.#network.upstreams.address}:${port + at}`
    // Images are not recorded: the bench builds them.
    const real = format === 'docker' ? undefined : await realRegistry(this.#inputs, format)
    const realOrigins = [...new Set([real?.url, real?.files].flatMap((url) => (url ? [new URL(url).origin] : [])))]
    const counts = { requests: 0, confirmations: 0, bytes: 0, recorded: 0 }
    const recorder = new Recorder({
      folder: join(this.#inputs, 'recordings', format),
      format,
      origins: new Map(realOrigins.map((origin, at) => [origin, originAt(at)])),
      onRecord: () => counts.recorded++,
    })
    const made = new Map<string, Recording>()
    const find = async (at: number, path: string, accept?: string): Promise<Recording> =>
      made.get(path) ?? (real ? recorder.get(realOrigins[at] + path, accept) : emptyRecording(404))
    const url = originAt(0) + (real ? new URL(real.url).pathname.replace(/\/$/, '') : '')
    const upstream: ReplayedUpstream = { url, counts, lastAskedAt: 0, made, recording: (path) => find(0, path) }
    for (const at of realOrigins.length > 1 ? [0, 1] : [0])
      await this.#serve(new URL(originAt(at)), async ({ method = '', url: path = '', headers, socket }) => {
        if (!['GET', 'HEAD'].includes(method) || !path.startsWith('/')) return emptyRecording(405)
        const isPrimary = socket.remoteAddress === this.#network.primary.address
        // Clients differ in how they write the slash of an npm scope.
        const reply = replyTo(headers, await find(at, path.replaceAll('%2F', '%2f'), headers.accept))
        if (!isPrimary) return reply
        upstream.lastAskedAt = performance.now()
        counts[reply.status === 304 ? 'confirmations' : 'requests']++
        if (method === 'GET') counts.bytes += reply.body.length
        return reply
      })
    return upstream
  }

  async #serve(origin: URL, answer: (request: ReplayRequest) => Promise<Recording>): Promise<void> {
    const respond = async (request: ReplayRequest, response: ReplayResponse): Promise<void> => {
      const { status, headers, body } = await answer(request)
      response.writeHead(status, status === 304 ? headers : { ...headers, 'content-length': body.length })
      response.end(body)
    }
    const [cert, key] = [await readFile(this.#certificates.cert), await readFile(this.#certificates.key)]
    // A session counts the bodies that wait for the line against its memory, which is given in megabytes.
    const options = { cert, key, allowHTTP1: true, noDelay: true, maxSessionMemory: 4000 }
    const server: Server = origin.protocol === 'http:' ? createServer(respond) : createSecureServer(options, respond)
    Object.assign(server, { keepAliveTimeout: KEEP_ALIVE_MS })
    const sockets = new Set<Socket>()
    server.on('connection', (socket: Socket) => sockets.add(socket.once('close', () => sockets.delete(socket))))
    await once(server.listen(await listenerOn(this.#network.upstreams, Number(origin.port))), 'listening')
    this.#rig.onClose(async () => {
      server.close()
      for (const socket of sockets) socket.destroy()
    })
  }
}
