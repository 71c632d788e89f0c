/**
 * A real S3 service on the loopback, with a proxy before it that can do to requests what networks and services do. It is versitygw, which
 * each test starts, or the service that CAIRN_TEST_S3 names: `http://127.0.0.1:PORT` of one that has an empty bucket `cairn` and takes the
 * credentials below. They are in this process' environment, where the AWS SDK finds them.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { createServer, type IncomingMessage, request, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { built, missing } from '../clients/client.js'
import { keepSecrets } from './heard.js'
import { freePort } from './ports.js'

const GATEWAY = built('versitygw')
const BUCKET = 'cairn'
const ACCESS = { AWS_ACCESS_KEY_ID: 'cairn-tests', AWS_SECRET_ACCESS_KEY: 'secret-of-the-s3-service' }

const OTHER = process.env.CAIRN_TEST_S3

/** Options for a test or suite: the reason to skip it, if any. */
export const s3Missing = OTHER === undefined ? missing(GATEWAY) : { skip: false as const }

/**
 * What happens to a request. `slow-down` and `skewed`: refused, and not passed on. `reset-request`: cut after half of the body.
 * `reset-answer`: served, but cut after half of the answer. `unanswered`: served, but cut before the answer. `missing`: answered with 404.
 * `unsupported`: refused as Backblaze refuses headers that it does not know.
 */
export type S3Fault =
  'slow-down' | 'skewed' | 'reset-request' | 'reset-answer' | 'unanswered' | 'missing' | 'late-error' | 'unsupported'

const REFUSALS: { [F in S3Fault]?: [status: number, code: string] } = {
  'slow-down': [503, 'SlowDown'],
  skewed: [403, 'RequestTimeTooSkewed'],
  missing: [404, 'NoSuchKey'],
  unsupported: [400, 'InvalidArgument'],
  // A service that has already sent its status can only tell in the body that it failed.
  'late-error': [200, 'InternalError'],
}

export interface S3Request {
  method: string
  /** With the query. */
  path: string
  encryption: string | undefined
  /** It has a checksum of its bytes, or announces some. */
  hasChecksum: boolean
  /** Set when the service has answered. */
  status?: number
}

interface RunningService {
  port: number
  stop(): Promise<void>
}

export class S3Service {
  readonly #port: number
  readonly #stop: () => Promise<void>
  readonly #proxy: Server
  /** Decides about each request. */
  fault: (request: S3Request) => S3Fault | undefined = () => undefined
  readonly requests: S3Request[] = []

  private constructor({ port, stop }: RunningService) {
    this.#port = port
    this.#stop = stop
    this.#proxy = createServer((incoming, outgoing) => this.#pass(incoming, outgoing))
  }

  static async start(): Promise<S3Service> {
    // The SDK must not look for credentials of a cloud.
    Object.assign(process.env, ACCESS, { AWS_EC2_METADATA_DISABLED: 'true' })
    keepSecrets({ password: ACCESS.AWS_SECRET_ACCESS_KEY })
    const service = new S3Service(
      OTHER === undefined ? await startGateway() : { port: Number(new URL(OTHER).port), stop: async () => undefined },
    )
    await new Promise<void>((resolve) => service.#proxy.listen(0, '127.0.0.1', resolve))
    return service
  }

  /** The URL of a folder in the bucket. */
  url(prefix: string, isDirect = false): string {
    const port = isDirect ? this.#port : (this.#proxy.address() as AddressInfo).port
    return `s3://${BUCKET}/${prefix}?endpoint=http://127.0.0.1:${port}`
  }

  async close(): Promise<void> {
    this.#proxy.closeAllConnections()
    this.#proxy.close()
    await this.#stop()
  }

  #pass(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const { method = '', url: path = '' } = incoming
    const encryption = incoming.headers['x-amz-server-side-encryption']?.toString()
    const hasChecksum = Object.keys(incoming.headers).some((name) => /^x-amz-(sdk-)?checksum-/.test(name))
    const asked: S3Request = { method, path, encryption, hasChecksum }
    this.requests.push(asked)
    const fault = this.fault(asked)
    const cut = () => incoming.socket.destroy()
    incoming.on('error', cut)
    const refusal = fault && REFUSALS[fault]
    if (refusal) {
      refuse(incoming, outgoing, ...refusal)
      return
    }
    const half = Number(incoming.headers['content-length'] ?? 0) / 2
    // The signature covers the host, so it is passed on as it came.
    const passed = request(
      { port: this.#port, host: '127.0.0.1', method, path, headers: incoming.headers },
      (answer) => {
        asked.status = answer.statusCode ?? 0
        if (fault === 'unanswered') return cut()
        outgoing.writeHead(answer.statusCode ?? 502, answer.headers)
        let left =
          fault === 'reset-answer' ? Number(answer.headers['content-length'] ?? 0) / 2 : Number.POSITIVE_INFINITY
        answer.on('error', cut).on('data', (chunk: Buffer) => {
          left -= chunk.length
          if (left <= 0) return cut()
          if (outgoing.write(chunk)) return
          answer.pause()
          outgoing.once('drain', () => answer.resume())
        })
        answer.on('end', () => outgoing.end())
      },
    )
    passed.on('error', cut)
    let sent = 0
    incoming.on('data', (chunk: Buffer) => {
      sent += chunk.length
      if (fault === 'reset-request' && sent > half) {
        passed.destroy()
        return cut()
      }
      if (passed.write(chunk)) return
      incoming.pause()
      passed.once('drain', () => incoming.resume())
    })
    incoming.on('end', () => passed.end())
  }
}

async function startGateway(): Promise<RunningService> {
  const [command] = GATEWAY.command ?? []
  if (command === undefined) throw new Error('versitygw is not installed; .ci/clients go installs it')
  const folder = await mkdtemp(join(tmpdir(), 'cairn-s3-'))
  await mkdir(join(folder, BUCKET))
  const port = await freePort()
  const options = ['--port', `127.0.0.1:${port}`, '--health', '/health', '--quiet', '--keep-alive', 'posix', folder]
  const gateway = spawn(command, options, {
    stdio: 'ignore',
    env: { ROOT_ACCESS_KEY: ACCESS.AWS_ACCESS_KEY_ID, ROOT_SECRET_KEY: ACCESS.AWS_SECRET_ACCESS_KEY },
  })
  await once(gateway, 'spawn')
  while (!(await fetch(`http://127.0.0.1:${port}/health`).catch(() => undefined))?.ok) {
    if (gateway.exitCode !== null) throw new Error('versitygw has ended')
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
  return {
    port,
    stop: async () => {
      const ended = once(gateway, 'exit')
      gateway.kill()
      await ended
      await rm(folder, { recursive: true, force: true })
    },
  }
}

function refuse(incoming: IncomingMessage, outgoing: ServerResponse, status: number, code: string): void {
  incoming.resume().on('end', () => {
    outgoing.writeHead(status, { 'content-type': 'application/xml' })
    outgoing.end(`<?xml version="1.0" encoding="UTF-8"?><Error><Code>${code}</Code><Message>${code}</Message></Error>`)
  })
}
