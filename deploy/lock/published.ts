/**
 * Decides which versions of a lock file were published with the hashes that it names. The decision is made here, from the lock file and
 * from proofs of the signed log. The registry's own word is used only to explain what is not proved.
 */

import type { z } from 'zod'
import { formats } from '../../formats/index.js'
import { type Checkpoint, verifyCheckpoint } from '../../protocol/contract/log/checkpoint.js'
import { type ProvedFile, provedBy, verifyIncluded } from '../../protocol/contract/log/proof.js'
import type { Change } from '../../protocol/contract/records/changes.js'
import {
  type FileSum,
  type LockedFile,
  type LockedVersion,
  matchesHashes,
  versionKey,
} from '../../protocol/format/lock-file.js'
import type { lockedProofShape, lockProofsShape } from '../../protocol/rest/api/lock-proofs.js'

export type LockProofs = z.infer<typeof lockProofsShape>
type Item = z.infer<typeof lockedProofShape>
type Said = Item['files'][number]
type Judged = Said & { proved: ProvedFile | undefined }

export interface JudgingOptions {
  format: string
  /** One file of a version is enough. */
  any: boolean
  /** The proofs cover only the files for one platform. */
  isPartial: boolean
  /** Computes the ecosystem's own hash of a file whose record lacks it. */
  computeSum?: ((file: ProvedFile) => Promise<FileSum | undefined>) | undefined
}

/** `unproved`: the registry says that the file is recorded with these hashes, but the log does not prove it. */
export interface LockException {
  package: string
  version: string
  /** null: nothing is known of the version. */
  file: string | null
  kind: 'differs' | 'missing' | 'unproved'
  reason: string
}

export interface PublishedLock {
  versions: number
  /** Number of versions that the log proves. */
  proved: number
  exceptions: LockException[]
  checkpoint: Checkpoint
}

/** Throws `corrupt` for invalid proofs. */
export async function judgePublished(
  locked: readonly LockedVersion[],
  proofs: LockProofs,
  { fleet, publicKey }: { fleet: string; publicKey: Uint8Array },
  reading: JudgingOptions,
): Promise<PublishedLock> {
  const checkpoint = verifyCheckpoint(proofs.checkpoint, fleet, publicKey)
  const prover = new Judge(proofs, checkpoint, reading)
  const exceptions: LockException[] = []
  for (const one of locked) exceptions.push(...(await prover.exceptions(one)))
  const excepted = new Set(exceptions.map(versionKey))
  return { versions: locked.length, proved: locked.length - excepted.size, exceptions, checkpoint }
}

class Judge {
  readonly #items: ReadonlyMap<string, Item>
  readonly #entries: ReadonlyMap<number, LockProofs['entries'][number]>
  /** Changes whose proof of inclusion in the log was verified, by number. */
  readonly #changes = new Map<number, Change>()
  /** The results of `computeSum`, by digest. */
  readonly #computed = new Map<string, FileSum>()
  readonly #checkpoint: Checkpoint
  readonly #reading: JudgingOptions

  constructor({ items, entries }: LockProofs, checkpoint: Checkpoint, reading: JudgingOptions) {
    this.#items = new Map(items.map((item) => [versionKey(item), item]))
    this.#entries = new Map(entries.map((entry) => [entry.number, entry]))
    this.#checkpoint = checkpoint
    this.#reading = reading
  }

  async exceptions(locked: LockedVersion): Promise<LockException[]> {
    const { package: name, version, files } = locked
    const item = this.#items.get(versionKey(locked))
    const common = { package: name, version }
    if (!item || item.reason !== undefined || item.files.length === 0)
      return [{ ...common, file: null, kind: 'missing', reason: item?.reason ?? 'Nothing is said of it' }]
    const said = item.files.map((file) => ({ ...file, proved: this.#proved(file) }))
    const hashed = files.filter(({ sums }) => sums.length > 0)
    for (const file of said) await this.#computeIfNeeded(file, hashed)
    const wrong = said.flatMap((file) => this.#wrongIn(file, hashed))
    const isEnough = this.#reading.any && wrong.length < said.length && wrong.every(({ kind }) => kind !== 'differs')
    const found = isEnough ? [] : wrong.length > 0 ? wrong : this.#unmatched(said, hashed)
    return found.map((one) => ({ ...common, ...one }))
  }

  async #computeIfNeeded({ proved, state, sums = [] }: Judged, hashed: readonly LockedFile[]): Promise<void> {
    if (!proved || state !== 'recorded' || sums.length === 0) return
    const isUndecided = hashed.some((one) => this.#agrees(proved, one.sums) === undefined)
    const sum = isUndecided && (await this.#reading.computeSum?.(proved))
    if (sum) this.#computed.set(proved.digest, sum)
  }

  /** Compares a published file with the hashes of the lock file. Without a hash, it is enough that the log proves some file there. */
  #wrongIn(file: Judged, hashed: readonly LockedFile[]): Wrong[] {
    const { name, proved, sums = [] } = file
    if (hashed.length === 0 || sums.length === 0) return proved ? [] : [unproved(file)]
    const says = hashed.map((one) => proved && this.#agrees(proved, one.sums))
    if (says.includes(true)) return []
    if (!proved || says.includes(undefined)) return [unproved(file)]
    const reason = `Other bytes were published than the lock file says (sha256 ${proved.digest})`
    return [{ file: name, kind: 'differs', reason }]
  }

  /** Finds hashes of the lock file that no published file has. Files for other platforms may be missing, but not all files. */
  #unmatched(said: readonly Judged[], hashed: readonly LockedFile[]): Wrong[] {
    const left = hashed.filter(({ sums }) => !said.some(({ proved }) => proved && this.#agrees(proved, sums)))
    if ((this.#reading.isPartial || this.#reading.any) && left.length < hashed.length) return []
    const reason = 'Nothing was published with this hash'
    return left.map(({ name, sums }) => ({ file: name ?? sums[0] ?? '', kind: 'missing', reason }))
  }

  /** undefined: the record of the published file does not have the hashes that the lock file uses. */
  #agrees(proved: ProvedFile, sums: readonly FileSum[]): boolean | undefined {
    const lock = formats.find(({ name }) => name === this.#reading.format)?.lock
    const told = (lock?.told?.(proved) ?? []).concat(this.#computed.get(proved.digest) ?? [])
    return matchesHashes(proved, sums) ?? (told.length === 0 ? undefined : sums.some((sum) => told.includes(sum)))
  }

  #proved({ path, entries }: Said): ProvedFile | undefined {
    const [file, repository] = [this.#change(entries?.file), this.#change(entries?.repository)]
    if (path === undefined || !file || !repository) return undefined
    return provedBy({ file, repository, path, checkpoint: this.#checkpoint })
  }

  #change(number = 0): Change | undefined {
    const known = this.#changes.get(number)
    const entry = this.#entries.get(number)
    if (known || !entry) return known
    const change = verifyIncluded(entry, this.#checkpoint)
    this.#changes.set(number, change)
    return change
  }
}

type Wrong = Pick<LockException, 'file' | 'kind' | 'reason'>

function unproved({ name, state, reason }: Said): Wrong {
  if (state === 'recorded')
    return { file: name, kind: 'unproved', reason: 'It is recorded so, and the log does not prove it' }
  return { file: name, kind: state, reason: reason ?? 'There is no record of it' }
}
