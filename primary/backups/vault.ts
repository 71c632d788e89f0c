/**
 * A place with many backups of one primary. Rows and blobs are named by the SHA-256 of their contents, so that all backups share them.
 *
 *     backups/<time>-<number>.json       manifests (contents/manifest.ts)
 *     lists/ab/ab12…                     lists of blobs
 *     <key>/rows/ab/ab12…                rows of tables and the primary's keys, sealed to the key <key> (contents/sealed-file.ts)
 *     <key>/blobs/ab/ab12…               blobs, sealed likewise
 *     <key>/packs/12ab…                  many small blobs, each sealed likewise; only written to folders (contents/sealed-packs.ts)
 *     epochs/2                           beginning of an epoch by a restore, so that a second restore does not begin the same one
 *     locks/                             who uses the place (place/lock.ts)
 *     recovery.key                       the key, in a folder that was named on the command line (contents/folder-key.ts)
 */

import { createHash } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { parseNote } from '../../protocol/contract/log/checkpoint.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { BucketCredentials } from '../../protocol/process/settings.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { RecordedBlob } from './contents/backup-contents.js'
import { COPY, EarlierCopy } from './contents/earlier-copy.js'
import { manifestText, parseManifest, type VaultManifest } from './contents/manifest.js'
import { compressRows, nameOfRows, type RowCompression } from './contents/row-compression.js'
import type { FileSealer } from './contents/sealed-file.js'
import { BucketFiles } from './place/bucket.js'
import { textOf, type VaultFiles } from './place/files.js'
import { FolderFiles } from './place/folder.js'
import { nothingBefore, type RestoreTarget } from './restored/log-point.js'

export interface VaultBackup {
  /** Such as `20261222T143000Z-1234`: the time and the position in the log. */
  id: string
  manifest: VaultManifest
  /** The backup is an unencrypted copy of an earlier version. */
  copy?: EarlierCopy
}

export interface VaultListing {
  /** The newest first. */
  backups: VaultBackup[]
  /** The paths of the manifests that are damaged. */
  damaged: string[]
}

export interface BegunEpoch {
  epoch: number
  /** Position at which it began. */
  number: number
  /** Signed by the log's key and the recovery key. */
  note: string
}

export interface AddedRows {
  digest: Digest
  /** Bytes that were written. */
  bytes: number
}

/** The clocks of two machines that use one place may differ by this much. */
const AHEAD_MS = 600_000
const BACKUPS = 'backups'
const EPOCHS = 'epochs'
const LISTS = 'lists'

export class Vault {
  readonly files: VaultFiles
  /** A folder, or the URL of a bucket. */
  readonly place: string
  /** Address ranges and hosts that the service may have besides public addresses. */
  readonly allow: readonly string[]
  readonly credentials: BucketCredentials | undefined

  private constructor(files: VaultFiles, place: string, allow: readonly string[], credentials?: BucketCredentials) {
    this.files = files
    this.place = place
    this.allow = allow
    this.credentials = credentials
  }

  static async open(place: string, allow: readonly string[], credentials?: BucketCredentials): Promise<Vault> {
    const files = isBucket(place)
      ? await BucketFiles.open(place, allow, { credentials })
      : new FolderFiles(resolve(place))
    return new Vault(files, place, allow, credentials)
  }

  get isFolder(): boolean {
    return this.files instanceof FolderFiles
  }

  close(): Promise<void> {
    return this.files.close()
  }

  /** Ids of all backups, the newest first. */
  async ids(): Promise<string[]> {
    const ids: string[] = []
    for await (const { path } of this.files.list(BACKUPS)) {
      const [, id] = /([0-9]{8}T[0-9]{6}Z-\d+)\.json$/.exec(path) ?? []
      if (id !== undefined) ids.push(id)
    }
    if (ids.length === 0) return (await this.#copy()).map(({ id }) => id)
    return newestFirst(ids, Date.now())
  }

  /** An unencrypted copy counts until there is another backup. */
  async #copy(): Promise<VaultBackup[]> {
    try {
      const copy = await EarlierCopy.open(this.files)
      return [{ id: idOf(copy.manifest), manifest: copy.manifest, copy }]
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'missing') return []
      throw error
    }
  }

  /** Removes an unencrypted copy, which is replaced by another backup. */
  async removeCopy(): Promise<void> {
    if (!(await this.files.has(COPY))) return
    for (const name of ['records', 'store', COPY]) await rm(join(this.place, name), { recursive: true, force: true })
  }

  /** Throws `missing`, `corrupt`, `invalid`. */
  async backup(id: string): Promise<VaultBackup> {
    if (!/^[\w-]+$/.test(id)) throw new RegistryError('missing', 'There is no such backup')
    const path = manifestPath(id)
    try {
      return { id, manifest: parseManifest(await textOf(this.files, path), path) }
    } catch (error) {
      if (!(error instanceof RegistryError && error.kind === 'missing')) throw error
      const copy = (await this.#copy()).find((one) => one.id === id)
      if (copy) return copy
      throw new RegistryError('missing', `There is no backup ${id}`, { cause: error })
    }
  }

  /** undefined: the manifest is damaged, or has just been removed. */
  async readable(id: string): Promise<VaultBackup | undefined> {
    try {
      return await this.backup(id)
    } catch (error) {
      if (error instanceof RegistryError && ['corrupt', 'missing'].includes(error.kind)) return undefined
      throw error
    }
  }

  /** The backup that is named, else the first that has the wanted moment, else the newest. Throws `missing`, `invalid`. */
  async choose(id: string | undefined, target?: RestoreTarget, nowMs = Date.now()): Promise<VaultBackup> {
    if (target && 'time' in target && Date.parse(target.time) > nowMs)
      throw new RegistryError('invalid', `${target.time} is in the future`, { code: 'usage' })
    const named = id === undefined ? undefined : await this.backup(id)
    const newest = named ?? (await this.#newest())
    if (!target) return newest
    let found: VaultBackup | undefined
    for await (const backup of named ? [named] : this.#backups()) {
      const { at, epoch, number } = backup.manifest
      // In another epoch, the same number stands for another change.
      const isSameLog = 'time' in target || !found || found.manifest.epoch === epoch
      if (isSameLog && ('time' in target ? at >= target.time : number >= target.number)) found = backup
      else if (found) break
    }
    const { begunAt } = newest.manifest
    if (begunAt !== undefined && 'time' in target && target.time < begunAt) throw nothingBefore(begunAt)
    if (found) return found
    const { at, number } = newest.manifest
    const advice = named ? 'choose a later one' : '`cairn backup create` adds what has happened since'
    throw new RegistryError('missing', `The backup ${newest.id} ends with change ${number}, at ${at}; ${advice}`)
  }

  /** Backups that were made before a restore count only if there are no others, so that an interrupted restore can be repeated. */
  async #newest(): Promise<VaultBackup> {
    let newest: VaultBackup | undefined
    for await (const backup of this.#backups()) {
      if (backup.manifest.reason !== 'restore') return backup
      newest ??= backup
    }
    if (newest) return newest
    throw new RegistryError('missing', `There is no backup in ${this.place}; \`cairn backup create\` makes one`)
  }

  /** The newest first. A damaged manifest throws, so that a restore never passes over the backup that was meant. */
  async *#backups(): AsyncGenerator<VaultBackup, void, undefined> {
    for (const id of await this.ids()) yield await this.backup(id)
  }

  /** Reads manifests, the newest first, until `most` of them were undamaged. */
  async listing(most = Number.POSITIVE_INFINITY): Promise<VaultListing> {
    const listing: VaultListing = { backups: [], damaged: [] }
    for (const id of await this.ids()) {
      if (listing.backups.length === most) break
      const backup = await this.readable(id)
      if (backup) listing.backups.push(backup)
      else if (await this.files.has(manifestPath(id))) listing.damaged.push(manifestPath(id))
    }
    return listing
  }

  /** Completes a backup. */
  async add(manifest: VaultManifest): Promise<string> {
    const id = idOf(manifest)
    await this.files.settle()
    await this.files.write(manifestPath(id), singleChunk(Buffer.from(manifestText(manifest))))
    await this.files.settle()
    return id
  }

  async epochs(): Promise<BegunEpoch[]> {
    const found: BegunEpoch[] = []
    for await (const { path } of this.files.list(EPOCHS)) {
      const note = await textOf(this.files, path)
      const checkpoint = parseNote(note)
      if (checkpoint) found.push({ epoch: checkpoint.epoch, number: checkpoint.number, note })
    }
    return found
  }

  /** A place that is read-only does not learn of the epoch. */
  async addEpoch({ epoch, note }: BegunEpoch): Promise<void> {
    await this.files
      .write(`${EPOCHS}/${epoch}`, singleChunk(Buffer.from(note)))
      .then(() => this.files.settle())
      .catch(() => undefined)
  }

  /** Stores rows, unless an earlier backup has them. */
  async addRows(
    key: string,
    rows: Uint8Array,
    sealer: FileSealer,
    compression: RowCompression = 'gzip',
  ): Promise<AddedRows> {
    const digest = nameOfRows(rows, compression)
    const path = rowsPath(key, digest)
    if (await this.files.has(path)) return { digest, bytes: 0 }
    const packed = compressRows(rows, compression)
    await this.files.write(path, sealer.seal(path, singleChunk(packed), packed.length))
    return { digest, bytes: packed.length }
  }

  async addList(blobs: readonly RecordedBlob[]): Promise<Digest> {
    const text = Buffer.from(blobs.map(({ digest, size }) => `${digest} ${size}\n`).join(''))
    const digest = digestOf(text)
    if (!(await this.files.has(listPath(digest)))) await this.files.write(listPath(digest), singleChunk(text))
    return digest
  }

  /** Throws `missing`, `corrupt`. */
  async list(name: Digest): Promise<RecordedBlob[]> {
    const text = await textOf(this.files, listPath(name))
    if (digestOf(Buffer.from(text)) !== name)
      throw new RegistryError('corrupt', `${listPath(name)} in the backup is damaged`)
    return text
      .split('\n')
      .slice(0, -1)
      .map((line) => {
        const [digest = '', size] = line.split(' ')
        return { digest: digest as Digest, size: Number(size) }
      })
  }
}

export function isBucket(place: string): boolean {
  return place.startsWith('s3://')
}

export function manifestPath(id: string): string {
  return `${BACKUPS}/${id}.json`
}

export function listPath(digest: Digest): string {
  return `${LISTS}/${digest.slice(0, 2)}/${digest}`
}

export function rowsPath(key: string, digest: Digest): string {
  return `${key}/rows/${digest.slice(0, 2)}/${digest}`
}

export function blobPath(key: string, digest: Digest): string {
  return `${key}/blobs/${digest.slice(0, 2)}/${digest}`
}

/** Names the public half of a recovery key (base64url). */
export function keyName(sealing: string): string {
  return createHash('sha256').update(sealing).digest('hex').slice(0, 16)
}

function digestOf(bytes: Uint8Array): Digest {
  return createHash('sha256').update(bytes).digest('hex') as Digest
}

function idOf({ at, number }: VaultManifest): string {
  return `${at.slice(0, 19).replace(/[-:]/g, '')}Z-${number}`
}

/** The time in an id, as ISO 8601. */
export function timeOf(id: string): string {
  return id.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z.*$/, '$1-$2-$3T$4:$5:$6Z')
}

/** A backup that was made while the clock was ahead is placed by its position in the log, or it would count as the newest until its date. */
export function newestFirst(ids: readonly string[], nowMs: number): string[] {
  const numberOf = (id: string) => Number(id.split('-')[1])
  const isAhead = (id: string) => Date.parse(timeOf(id)) > nowMs + AHEAD_MS
  const sorted = ids.toSorted(byTime)
  const placed = sorted.filter((id) => !isAhead(id))
  for (const id of sorted.filter(isAhead))
    placed.splice(placed.findLastIndex((other) => isAhead(other) || numberOf(other) < numberOf(id)) + 1, 0, id)
  return placed.reverse()
}

/** Two backups of one second are in the order of their positions. */
function byTime(one: string, other: string): number {
  const [[atA = '', a], [atB = '', b]] = [one.split('-'), other.split('-')]
  return atA === atB ? Number(a) - Number(b) : atA < atB ? -1 : 1
}
