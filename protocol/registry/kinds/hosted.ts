/** A repository for packages that are published here. Bytes are stored first, then names are committed, then the client is told. */

import type { Position, Step } from '../../contract/records/changes.js'
import type { StoredBlob } from '../../contract/records/files.js'
import type { RemovedFile, VersionKey } from '../../contract/records/packages.js'
import type { TokenRecord } from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Grammar } from '../../format/grammar.js'
import { amount } from '../../runtime/amount.js'
import { bounded } from '../../runtime/bounded.js'
import { RegistryError } from '../../runtime/errors.js'
import type { SigningKeyType } from '../../runtime/openpgp/key-material.js'
import type { SignatureWithKey, SigningKey } from '../../runtime/openpgp/signing-key.js'
import { temporaryKey } from '../../runtime/openpgp/temporary-key.js'
import { writeUnlessSame } from '../../stores/blobs/compared-write.js'
import type { WriteReceipt } from '../../stores/blobs/receipt.js'
import type { Blobs, Upload, WriteOptions } from '../../stores/blobs/store.js'
import { checkQuota, quotasOf } from '../../stores/metadata/conditions.js'
import type { Ledger, Proposal } from '../../stores/metadata/ledger.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { refuseSealed } from '../../stores/metadata/sealed-stage.js'
import type { PublishTarget } from '../../stores/publish-target.js'
import type { PublishedLicenceReader } from './file-facts.js'
import { RecordedRepository } from './recorded.js'

export interface HostedParts {
  blobs: Blobs
  /** `blobs` has only some of the recorded files, as at a node. */
  isCache?: true
  ledger: Ledger
  /** ISO 8601. */
  now: () => string
  maxUploadBytes: number
  /** How long after its removal a file can be restored. */
  restoreMs: number
  nameOf?: Grammar['name'] | undefined
  readLicence?: PublishedLicenceReader | undefined
  /** Only the primary has the keys of repositories. */
  signingKey?: (type: SigningKeyType) => Promise<SigningKey | undefined>
}

export class HostedRepository extends RecordedRepository {
  readonly #target: PublishTarget

  constructor(record: RepositoryRecord, metadata: Metadata, parts: HostedParts) {
    super(record, metadata, parts.blobs, parts.nameOf, parts.readLicence)
    this.#target = new HostedTarget(record, metadata, parts)
  }

  override get target(): PublishTarget {
    return this.#target
  }
}

type StepCheck = Parameters<PublishTarget['checking']>[0]

class HostedTarget implements PublishTarget {
  readonly record: RepositoryRecord
  readonly now: () => string
  readonly #metadata: Metadata
  readonly #parts: HostedParts
  readonly #known: StoredBlob | undefined
  readonly #onQuarantined: Proposal['onQuarantined']
  readonly #check: StepCheck | undefined

  constructor(
    record: RepositoryRecord,
    metadata: Metadata,
    parts: HostedParts,
    known?: StoredBlob,
    onQuarantined?: Proposal['onQuarantined'],
    check?: StepCheck,
  ) {
    this.record = record
    this.#metadata = metadata
    this.now = parts.now
    this.#parts = parts
    this.#known = known
    this.#onQuarantined = onQuarantined
    this.#check = check
  }

  knowing(stored: StoredBlob): PublishTarget {
    return new HostedTarget(this.record, this.#metadata, this.#parts, stored, this.#onQuarantined, this.#check)
  }

  telling(onQuarantined: (sentence: string) => void): PublishTarget {
    return new HostedTarget(this.record, this.#metadata, this.#parts, this.#known, onQuarantined, this.#check)
  }

  checking(check: StepCheck): PublishTarget {
    const both: StepCheck = async (steps) => {
      await this.#check?.(steps)
      await check(steps)
    }
    return new HostedTarget(this.record, this.#metadata, this.#parts, this.#known, this.#onQuarantined, both)
  }

  noting(receipt: WriteReceipt | undefined): PublishTarget {
    if (!receipt) return this
    const parts = { ...this.#parts, blobs: receipt.watching(this.#parts.blobs) }
    return new HostedTarget(this.record, this.#metadata, parts, this.#known, this.#onQuarantined, this.#check)
  }

  async lookUp(name: string, version: string, path: string): Promise<void> {
    const [{ scope }, metadata] = [this.record, this.#metadata]
    await Promise.all([
      metadata.package(scope, name),
      metadata.version(scope, name, version),
      metadata.file(scope, path),
    ])
  }

  async receive(body: AsyncIterable<Uint8Array>, asked: WriteOptions & { length?: number }): Promise<StoredBlob> {
    refuseSealed(this.record, this.#metadata)
    const options = { ...asked, limit: Math.min(asked.limit, this.#parts.maxUploadBytes) }
    if ((options.length ?? 0) > options.limit)
      throw new RegistryError('too_large', `Files here have at most ${amount(options.limit)}`)
    const { blobs } = this.#parts
    let limited = body
    for (const { quota, scopes, whose } of quotasOf(this.record, this.#metadata)) {
      const used = await this.#used(scopes, quota - (options.length ?? 0))
      checkQuota(quota, used + (options.length ?? 0), options.length ?? 0, whose)
      if (quota - used < options.limit) limited = upTo(limited, Math.max(0, quota - used), quota, whose)
    }
    return this.#known
      ? writeUnlessSame(blobs, this.#known, this.record.scope, limited, options)
      : blobs.write(limited, options)
  }

  async receiveAgain(
    { digest, size }: StoredBlob,
    body: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    // This request has stored these bytes already, so the body is only checked.
    if (this.#known?.digest === digest) for await (const _ of bounded(body, size, signal));
    else await this.#parts.blobs.write(body, { limit: size, signal })
  }

  async hasLost({ digest, size }: StoredBlob): Promise<boolean> {
    const { blobs, isCache } = this.#parts
    return !isCache && size > 0 && !(await blobs.has(digest))
  }

  async begin(id: string): Promise<Upload> {
    refuseSealed(this.record, this.#metadata)
    return this.#parts.blobs.begin(id)
  }

  resume(id: string): Promise<Upload | undefined> {
    return this.#parts.blobs.resume(id)
  }

  async checkRoom(bytes: number): Promise<void> {
    if (bytes > this.#parts.maxUploadBytes)
      throw new RegistryError('too_large', `Files here have at most ${amount(this.#parts.maxUploadBytes)}`)
    for (const { quota, scopes, whose } of quotasOf(this.record, this.#metadata))
      checkQuota(quota, (await this.#used(scopes, quota - bytes)) + bytes, bytes, whose)
  }

  /** Exact if it seems to be more than `enough`. */
  async #used(scopes: readonly string[], enough: number): Promise<number> {
    const { ledger } = this.#parts
    const used = await ledger.usage(...scopes)
    if (used <= enough || !ledger.recount) return used
    await ledger.recount()
    return ledger.usage(...scopes)
  }

  async commit(
    steps: Step[],
    by: Principal,
    unchanged?: { package: string; last: number },
    present: readonly VersionKey[] = [],
  ): Promise<Position> {
    if (this.#check) await this.#check(steps)
    return this.#parts.ledger.commit({
      scope: this.record.scope,
      steps,
      by: by.name,
      ...(by.token ? { token: tokenOf(by.token) } : {}),
      buildStep: by.buildStep,
      present,
      ...(unchanged ? { unchanged } : {}),
      onQuarantined: this.#onQuarantined,
    })
  }

  async sign(text: string, type: SigningKeyType): Promise<SignatureWithKey> {
    const key = (await this.#parts.signingKey?.(type)) ?? (await temporaryKey(type))
    return key.signWithKey(text, this.now())
  }

  removed(path: string): Promise<RemovedFile | undefined> {
    return this.#metadata.removed(this.record.scope, path)
  }

  async restorable(path: string): Promise<RemovedFile | undefined> {
    const removed = await this.removed(path)
    const isKept = removed && Date.parse(this.now()) - Date.parse(removed.removedAt) < this.#parts.restoreMs
    return isKept ? removed : undefined
  }
}

function tokenOf({ id, expiresAt }: TokenRecord): Pick<TokenRecord, 'id' | 'expiresAt'> {
  return expiresAt === undefined ? { id } : { id, expiresAt }
}

/** Ends a body as soon as it exceeds the quota, so that it is never stored. */
async function* upTo(
  body: AsyncIterable<Uint8Array>,
  room: number,
  quota: number,
  whose: string,
): AsyncIterable<Uint8Array> {
  let left = room
  for await (const chunk of body) {
    left -= chunk.length
    if (left < 0)
      throw new RegistryError('over_quota', `This file would exceed the ${whose}'s quota of ${amount(quota)}`, {
        code: 'quota_exceeded',
      })
    yield chunk
  }
}
