/**
 * Sends requests to an S3 service through the AWS SDK. Sockets are opened only to addresses that the guard allows. Each attempt has a
 * deadline. After temporary failures, requests are repeated with growing, random pauses.
 */

import { Agent as HttpAgent } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import { isIP } from 'node:net'
import type { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import type {
  $Command,
  GetObjectCommand,
  GetObjectCommandOutput,
  S3Client,
  S3ClientConfig,
  S3ClientResolvedConfig,
  ServiceInputTypes,
  ServiceOutputTypes,
} from '@aws-sdk/client-s3'
import type { Tracing } from '../../../protocol/process/observe/tracing.js'
import type { BucketCredentials } from '../../../protocol/process/settings.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { bareHost } from '../../../protocol/runtime/outbound/no-proxy.js'
import { guardedLookup } from '../../network/connect.js'
import type { Guard } from '../../network/guard.js'
import type { BucketLocation } from './location.js'

export type S3Sdk = typeof import('@aws-sdk/client-s3')

type S3Command<I extends ServiceInputTypes, O extends ServiceOutputTypes> = $Command<
  I,
  O,
  S3ClientResolvedConfig,
  ServiceInputTypes,
  ServiceOutputTypes
>

export interface S3RequestsOptions {
  location: BucketLocation
  guard: Guard
  /** Default: the SDK finds those of the process. */
  credentials?: BucketCredentials | undefined
  tracing?: Tracing | undefined
  /** Average pause before the first repetition; it doubles with each further one. Default 200 ms. */
  pauseMs?: number
  /** How long the consumer of a stream may pause before its connection is freed for others. Default 30 s. */
  heldMs?: number
}

export interface S3RequestOptions {
  /** Deadline of one attempt. Default 30 s. */
  ms?: number
  signal?: AbortSignal | undefined
}

const CONNECT_MS = 10_000
const REQUEST_MS = 30_000
const ATTEMPTS = 6
const SOCKETS = 64
/** How long a signed URL is valid. Downloads that have begun by then continue. */
const SIGNED_SECONDS = 300
/** Errors that only the operator can remove, so requests are not repeated. */
const SETTINGS = new Set([
  'AccessDenied',
  'CredentialsProviderError',
  'ExpiredToken',
  'InvalidAccessKeyId',
  'InvalidBucketName',
  'NoSuchBucket',
  'PermanentRedirect',
  'Region is missing',
  'SignatureDoesNotMatch',
])

/** Errors of a single attempt, whatever their status is: bytes that were damaged on the way, among others. */
const PASSING = new Set([
  'BadDigest',
  'IncompleteBody',
  'InternalError',
  'RequestTimeout',
  'RequestTimeTooSkewed',
  'SlowDown',
])
/** Statuses with which services refuse the SDK's checksums: Backblaze 400, Google 412 for an object in parts. */
const REFUSALS = new Set([400, 412, 501])

/** Makes a request. `hasChecksums`: the service takes checksums. The SDK changes a command when it sends it, so each attempt needs a new one. */
export type MakeCommand<I extends ServiceInputTypes, O extends ServiceOutputTypes> = (
  hasChecksums: boolean,
) => S3Command<I, O>

interface Sender {
  client: S3Client
  hasChecksums: boolean
}

export class S3Requests {
  readonly #location: BucketLocation
  /** Readers compare all bytes with the hash tree of the blob, so a service that refuses checksums can do without them. */
  readonly #plain: Sender
  readonly #pauseMs: number
  readonly #heldMs: number
  #sender: Sender

  private constructor(
    client: (checksums: 'WHEN_SUPPORTED' | 'WHEN_REQUIRED') => S3Client,
    { location, pauseMs = 200, heldMs = REQUEST_MS }: S3RequestsOptions,
  ) {
    this.#plain = { client: client('WHEN_REQUIRED'), hasChecksums: false }
    const isPlain = process.env.AWS_REQUEST_CHECKSUM_CALCULATION?.toUpperCase() === 'WHEN_REQUIRED'
    this.#sender = isPlain ? this.#plain : { client: client('WHEN_SUPPORTED'), hasChecksums: true }
    this.#location = location
    this.#heldMs = heldMs
    this.#pauseMs = pauseMs
  }

  /** Throws `invalid` if the guard forbids the endpoint's address. */
  static open(sdk: S3Sdk, options: S3RequestsOptions): S3Requests {
    const { endpoint, region, hasPathStyle } = options.location
    const host = bareHost(endpoint?.hostname ?? '')
    // Node.js looks up only names, so the guard has to be asked here about an address.
    if (isIP(host) !== 0 && !options.guard.allows(host, host)) throw forbiddenEndpoint(host)
    const agent = { keepAlive: true, maxSockets: SOCKETS, lookup: guardedLookup(options.guard) }
    const requestHandler = {
      connectionTimeout: CONNECT_MS,
      httpAgent: new HttpAgent(agent),
      httpsAgent: new HttpsAgent(agent),
    }
    const settings: S3ClientConfig = {
      // Amazon's service must be told a region; all others need one for the signature only.
      ...(region !== undefined
        ? { region }
        : endpoint && process.env.AWS_REGION === undefined
          ? { region: 'us-east-1' }
          : {}),
      ...(endpoint && { endpoint: endpoint.origin }),
      ...(options.credentials && { credentials: { ...options.credentials } }),
      forcePathStyle: hasPathStyle,
      maxAttempts: 1,
      // The SDK need not check what it reads, since readers compare it with the hash tree of the blob.
      responseChecksumValidation: 'WHEN_REQUIRED',
      requestHandler,
    }
    const { tracing, location } = options
    const client = (requestChecksumCalculation: 'WHEN_SUPPORTED' | 'WHEN_REQUIRED') => {
      const made = new sdk.S3Client({ ...settings, requestChecksumCalculation })
      if (tracing)
        made.middlewareStack.add(
          (next, { commandName = '' }) =>
            (asked) =>
              tracing.bucket(location.name, commandName.replace(/Command$/, ''), () => next(asked)),
        )
      return made
    }
    return new S3Requests(client, options)
  }

  close(): void {
    this.#sender.client.destroy()
    this.#plain.client.destroy()
  }

  /** A signed URL, with which anybody can send the request for some minutes. */
  async sign(command: GetObjectCommand): Promise<string> {
    const { getSignedUrl } = await import('@aws-sdk/s3-request-presigner')
    return await getSignedUrl(this.#sender.client, command, { expiresIn: SIGNED_SECONDS })
  }

  /**
   * `use` reads the body of the answer. It is part of the attempt: its time counts, and it is repeated with the request. A refused request
   * is tried once without checksums; if that helps, none are sent from then on. Throws `unavailable`, and `missing` if there is no such
   * object or upload.
   */
  async send<I extends ServiceInputTypes, O extends ServiceOutputTypes, T = O>(
    command: MakeCommand<I, O>,
    options: S3RequestOptions = {},
    use: (answer: O) => Promise<T> | T = (answer) => answer as unknown as T,
  ): Promise<T> {
    const { ms = REQUEST_MS, signal } = options
    let refusal: unknown
    for (let attempt = 1; ; attempt++) {
      const sender = refusal === undefined ? this.#sender : this.#plain
      signal?.throwIfAborted()
      try {
        const abortSignal = deadline(ms, ...(signal ? [signal] : []))
        const answer = await use(await sender.client.send(command(sender.hasChecksums), { abortSignal }))
        if (refusal !== undefined) this.#sender = this.#plain
        return answer
      } catch (error) {
        signal?.throwIfAborted()
        if (attempt < ATTEMPTS && isTemporary(error, attempt)) await this.#pause(attempt, signal)
        else if (sender.hasChecksums && REFUSALS.has(described(error).status ?? 0)) refusal = error
        else throw this.#explained(refusal ?? error)
      }
    }
  }

  /**
   * Reads bytes [start, end) of an object. The time that the consumer takes does not count towards the deadline. When a body breaks off or
   * stalls, another request continues it. `command` makes the request for all bytes from a position on.
   */
  async *stream(
    command: (start: number) => GetObjectCommand,
    start: number,
    end: number,
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    let attempt = 1
    for (let at = start; at < end;) {
      signal?.throwIfAborted()
      const late = new AbortController()
      const inTime = <T>(step: Promise<T>): Promise<T> => {
        const timer = setTimeout(
          () => late.abort(new DOMException('The bucket has stopped sending', 'TimeoutError')),
          REQUEST_MS,
        )
        return step.finally(() => clearTimeout(timer))
      }
      let chunks: AsyncIterator<Uint8Array> | undefined
      let held: NodeJS.Timeout | undefined
      try {
        const abortSignal = signal ? AbortSignal.any([late.signal, signal]) : late.signal
        const answer = await inTime(this.#sender.client.send(command(at), { abortSignal }))
        chunks = bodyOf(answer, end - at)[Symbol.asyncIterator]()
        for (let next = await inTime(chunks.next()); !next.done; next = await inTime(chunks.next())) {
          const chunk = next.value.subarray(0, end - at)
          held = setTimeout(() => late.abort(), this.#heldMs).unref()
          yield chunk
          clearTimeout(held)
          at += chunk.length
          attempt = 1
        }
        if (at < end) throw new Error('the object ended early')
      } catch (error) {
        signal?.throwIfAborted()
        if (at === end) return
        if (attempt === ATTEMPTS || !isTemporary(error, attempt)) throw this.#explained(error)
        await this.#pause(attempt++, signal)
      } finally {
        clearTimeout(held)
        await chunks?.return?.()
      }
    }
  }

  #pause(attempt: number, signal?: AbortSignal): Promise<void> {
    return delay(this.#pauseMs * 2 ** (attempt - 1) * (0.5 + Math.random()), undefined, signal && { signal })
  }

  #explained(error: unknown): RegistryError {
    if (isForbidden(error)) return forbiddenEndpoint(bareHost(this.#location.endpoint?.hostname ?? 'Amazon'))
    if (error instanceof RegistryError) return error
    const { status, name } = described(error)
    // 416: the object in the bucket is shorter than the file should be.
    if ((status === 404 && name !== 'NoSuchBucket') || status === 416) return missingObject(error)
    const what =
      name === 'CredentialsProviderError'
        ? 'needs credentials, and there are none in the environment, a profile or the metadata of this machine'
        : `${status === undefined ? 'cannot be used' : 'refuses a request'} (${name})`
    const sentence = `The bucket ${this.#location.name} ${what}`
    const code = SETTINGS.has(name) ? 'bucket_refused' : 'bucket_unavailable'
    return new RegistryError('unavailable', sentence, { cause: error, code, retryAfter: 10 })
  }
}

interface S3Failure {
  /** undefined: there was no answer. */
  status: number | undefined
  name: string
}

function described(error: unknown): S3Failure {
  if (!(error instanceof Error)) return { status: undefined, name: 'unknown' }
  const { $metadata } = error as { $metadata?: { httpStatusCode?: number } }
  const code = 'code' in error && typeof error.code === 'string' ? error.code : undefined
  // Errors in the configuration, such as a missing region, have only the general name `Error`.
  const name = error.name === 'Error' ? error.message : error.name
  return { status: $metadata?.httpStatusCode, name: code ?? name }
}

/** The body of an answer that has the requested number of bytes. Throws `missing` if the object is shorter than its blob. */
export function bodyOf({ Body, ContentLength }: GetObjectCommandOutput, length: number): AsyncIterable<Uint8Array> {
  if (Body && ContentLength === length) return Body as Readable
  throw missingObject(undefined)
}

/** Whether another attempt may succeed. After `RequestTimeTooSkewed`, the SDK has corrected its clock. */
function isTemporary(error: unknown, attempt: number): boolean {
  const { status, name } = described(error)
  if (error instanceof RegistryError || SETTINGS.has(name)) return false
  // An answer to HEAD has no body. This may be a wrong clock, which the SDK corrects, or missing rights.
  if (status === 403 && name === 'Unknown') return attempt === 1
  if (PASSING.has(name)) return true
  return status === undefined || status === 408 || status === 429 || status >= 500 || status < 300
}

function isForbidden(error: unknown): boolean {
  return error instanceof RegistryError && error.code === 'upstream_forbidden'
}

function missingObject(cause: unknown): RegistryError {
  return new RegistryError('missing', 'The bucket has no such object', { cause, code: 'object_missing' })
}

function forbiddenEndpoint(host: string): RegistryError {
  const sentence = `The S3 service ${host} has an address that this registry may not connect to. CAIRN_STORAGE_ALLOW can allow it`
  return new RegistryError('invalid', sentence, { code: 'bucket_forbidden' })
}
