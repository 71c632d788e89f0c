/** The objects below a prefix of a bucket. Keys are relative to the prefix. */
import type { Readable } from 'node:stream'
import type { CompletedPart, ServerSideEncryption, ServiceInputTypes, ServiceOutputTypes } from '@aws-sdk/client-s3'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { BucketLocation } from './location.js'
import {
  bodyOf,
  type MakeCommand,
  type S3RequestOptions,
  S3Requests,
  type S3RequestsOptions,
  type S3Sdk,
} from './requests.js'

export interface BucketObject {
  key: string
  /** Bytes. */
  size: number
  /** Milliseconds since 1970. */
  writtenAtMs: number
}

/** An object that is written in parts, and not visible yet. */
export interface OpenObject {
  key: string
  /** The S3 upload id. */
  upload: string
}

/** Long enough for one part over a slow line. */
const TRANSFER_MS = 120_000
const MAX_TEXT_BYTES = 1000
/** Some services copy all parts then. */
const COMPLETE_MS = 600_000

export interface S3BucketOptions extends S3RequestsOptions {
  /** Parts that an object may have. Default 10,000, as S3 allows. */
  mostParts?: number
}

export class S3Bucket {
  readonly mostParts: number
  readonly #sdk: S3Sdk
  readonly #requests: S3Requests
  readonly #location: BucketLocation

  private constructor(sdk: S3Sdk, options: S3BucketOptions) {
    this.mostParts = options.mostParts ?? 10_000
    this.#sdk = sdk
    this.#requests = S3Requests.open(sdk, options)
    this.#location = options.location
  }

  /** Loads the AWS SDK, which takes a moment the first time. Throws `unavailable` if it is not installed. */
  static load(): Promise<S3Sdk> {
    return import('@aws-sdk/client-s3').catch((cause: unknown) => {
      const sentence = 'A bucket needs the package @aws-sdk/client-s3, which is not installed'
      throw new RegistryError('unavailable', sentence, { cause, code: 'sdk_missing' })
    })
  }

  /** Throws `invalid`, and `unavailable` if the AWS SDK is not installed. */
  static async open(options: S3BucketOptions): Promise<S3Bucket> {
    return new S3Bucket(await S3Bucket.load(), options)
  }

  get name(): string {
    return this.#location.name
  }

  close(): void {
    this.#requests.close()
  }

  /** A small object as text; undefined: there is none. */
  async text(key: string): Promise<string | undefined> {
    const reading = this.#requests.send(
      () => new this.#sdk.GetObjectCommand(this.#name(key)),
      {},
      async ({ Body }) => (Body ? (await collect(Body as Readable, MAX_TEXT_BYTES)).toString() : ''),
    )
    return this.#unlessMissing(reading)
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    const input = { ...this.#name(key), ...this.#encryption(), Body: bytes }
    await this.#send(() => new this.#sdk.PutObjectCommand(input), { ms: TRANSFER_MS })
  }

  async beginParts(key: string): Promise<OpenObject> {
    const input = { ...this.#name(key), ...this.#encryption() }
    const { UploadId } = await this.#send((hasChecksums) => {
      // The SDK adds checksums to the parts, but does not announce them.
      const checksums = hasChecksums ? ({ ChecksumAlgorithm: 'CRC32' } as const) : {}
      return new this.#sdk.CreateMultipartUploadCommand({ ...input, ...checksums })
    })
    if (UploadId === undefined) throw new RegistryError('unavailable', 'The bucket gave an upload no id')
    return { key, upload: UploadId }
  }

  /** `number`: from 1. */
  async putPart(object: OpenObject, number: number, bytes: Uint8Array): Promise<CompletedPart> {
    const input = { ...this.#partOf(object), PartNumber: number, Body: bytes }
    const { ETag, ChecksumCRC32 } = await this.#send(() => new this.#sdk.UploadPartCommand(input), { ms: TRANSFER_MS })
    return partOf({ PartNumber: number, ETag, ChecksumCRC32 })
  }

  /** Makes the object visible, and confirms that it has `size` bytes. */
  async finishParts(object: OpenObject, parts: readonly CompletedPart[], size: number): Promise<void> {
    const sorted = [...parts].sort((a, b) => (a.PartNumber ?? 0) - (b.PartNumber ?? 0))
    const complete = (hasChecksums: boolean) => {
      const Parts = hasChecksums ? sorted : sorted.map(({ ChecksumCRC32: _, ...part }) => part)
      return new this.#sdk.CompleteMultipartUploadCommand({ ...this.#partOf(object), MultipartUpload: { Parts } })
    }
    try {
      await this.#send(complete, { ms: COMPLETE_MS })
    } catch (error) {
      // A first attempt that was not answered may have succeeded, and then the upload does not exist any more.
      if (!isMissing(error)) throw error
    }
    if ((await this.size(object.key)) === size) return
    throw new RegistryError('unavailable', 'The bucket has other bytes than it was sent', {
      code: 'bucket_unavailable',
    })
  }

  async dropParts(object: OpenObject): Promise<void> {
    await this.#unlessMissing(this.#send(() => new this.#sdk.AbortMultipartUploadCommand(this.#partOf(object))))
  }

  /** The parts that have arrived, in order, without those behind a gap. undefined: there is no such upload. */
  async parts(object: OpenObject): Promise<{ parts: CompletedPart[]; size: number } | undefined> {
    const parts: CompletedPart[] = []
    let size = 0
    let after: string | undefined
    do {
      const input = { ...this.#partOf(object), ...(after !== undefined && { PartNumberMarker: after }) }
      const page = await this.#unlessMissing(this.#send(() => new this.#sdk.ListPartsCommand(input)))
      if (!page) return undefined
      for (const part of page.Parts ?? []) {
        if (part.PartNumber !== parts.length + 1) return { parts, size }
        parts.push(partOf(part))
        size += part.Size ?? 0
      }
      after = page.IsTruncated === true ? page.NextPartNumberMarker : undefined
    } while (after !== undefined)
    return { parts, size }
  }

  /** Fills `into` with the bytes from `start` on. Throws `missing`. */
  async read(key: string, start: number, into: Uint8Array, signal?: AbortSignal): Promise<void> {
    if (into.length === 0) return
    const input = { ...this.#name(key), Range: `bytes=${start}-${start + into.length - 1}` }
    await this.#requests.send(
      () => new this.#sdk.GetObjectCommand(input),
      { ms: TRANSFER_MS, signal },
      async (answer) => {
        let filled = 0
        for await (const chunk of bodyOf(answer, into.length)) {
          into.set(chunk, filled)
          filled += chunk.length
        }
        if (filled < into.length) throw new Error('the connection broke off')
      },
    )
  }

  /** Streams bytes [start, end). Throws `missing`. */
  stream(key: string, start: number, end: number, signal?: AbortSignal): AsyncIterable<Uint8Array> {
    const from = (at: number) => new this.#sdk.GetObjectCommand({ ...this.#name(key), Range: `bytes=${at}-${end - 1}` })
    return this.#requests.stream(from, start, end, signal)
  }

  /** A URL that gives the object to everybody for some minutes, with these headers. */
  link(key: string, headers: Readonly<Record<string, string>>): Promise<string> {
    const { 'content-type': type, 'content-disposition': disposition, 'cache-control': caching } = headers
    const input = {
      ...this.#name(key),
      ...(type !== undefined && { ResponseContentType: type }),
      ...(disposition !== undefined && { ResponseContentDisposition: disposition }),
      ...(caching !== undefined && { ResponseCacheControl: caching }),
    }
    return this.#requests.sign(new this.#sdk.GetObjectCommand(input))
  }

  /** undefined: there is no such object. */
  async size(key: string): Promise<number | undefined> {
    return (await this.#unlessMissing(this.#send(() => new this.#sdk.HeadObjectCommand(this.#name(key)))))
      ?.ContentLength
  }

  async delete(key: string): Promise<void> {
    await this.#unlessMissing(this.#send(() => new this.#sdk.DeleteObjectCommand(this.#name(key))))
  }

  async *list(prefix: string): AsyncGenerator<BucketObject, void, undefined> {
    let after: string | undefined
    do {
      const input = { ...this.#below(prefix), ...(after !== undefined && { ContinuationToken: after }) }
      const page = await this.#send(() => new this.#sdk.ListObjectsV2Command(input))
      for (const { Key, Size = 0, LastModified } of page.Contents ?? [])
        if (Key !== undefined)
          yield { key: Key.slice(this.#location.prefix.length), size: Size, writtenAtMs: LastModified?.getTime() ?? 0 }
      after = page.NextContinuationToken
    } while (after !== undefined)
  }

  async *openObjects(): AsyncGenerator<OpenObject & { begunAtMs: number }, void, undefined> {
    let after: { KeyMarker: string; UploadIdMarker: string } | undefined
    do {
      const page = await this.#send(() => new this.#sdk.ListMultipartUploadsCommand({ ...this.#below(''), ...after }))
      for (const { Key, UploadId, Initiated } of page.Uploads ?? [])
        if (Key !== undefined && UploadId !== undefined)
          yield { key: Key.slice(this.#location.prefix.length), upload: UploadId, begunAtMs: Initiated?.getTime() ?? 0 }
      const { IsTruncated, NextKeyMarker = '', NextUploadIdMarker = '' } = page
      after = IsTruncated === true ? { KeyMarker: NextKeyMarker, UploadIdMarker: NextUploadIdMarker } : undefined
    } while (after)
  }

  #send<I extends ServiceInputTypes, O extends ServiceOutputTypes>(
    command: MakeCommand<I, O>,
    options?: S3RequestOptions,
  ): Promise<O> {
    return this.#requests.send(command, options)
  }

  async #unlessMissing<T>(answer: Promise<T>): Promise<T | undefined> {
    try {
      return await answer
    } catch (error) {
      if (isMissing(error)) return undefined
      throw error
    }
  }

  #name(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.#location.bucket, Key: this.#location.prefix + key }
  }

  #partOf({ key, upload }: OpenObject): { Bucket: string; Key: string; UploadId: string } {
    return { ...this.#name(key), UploadId: upload }
  }

  #below(prefix: string): { Bucket: string; Prefix: string } {
    return { Bucket: this.#location.bucket, Prefix: this.#location.prefix + prefix }
  }

  #encryption(): { ServerSideEncryption?: ServerSideEncryption; SSEKMSKeyId?: string } {
    const { encryption } = this.#location
    if (!encryption) return {}
    const { algorithm, key } = encryption
    return { ServerSideEncryption: algorithm, ...(key !== undefined && { SSEKMSKeyId: key }) }
  }
}

export function isMissing(error: unknown): boolean {
  return error instanceof RegistryError && error.code === 'object_missing'
}

/** Services without checksums leave them out. */
function partOf({
  PartNumber = 0,
  ETag = '',
  ChecksumCRC32,
}: { [K in keyof CompletedPart]: CompletedPart[K] | undefined }) {
  return { PartNumber, ETag, ...(ChecksumCRC32 !== undefined && { ChecksumCRC32 }) }
}
