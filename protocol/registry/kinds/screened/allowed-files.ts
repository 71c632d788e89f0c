/**
 * Remembers which recorded files the rules have allowed, so that a cached download is judged once. A verdict holds while the file's stamp
 * stays the same, since that covers its package and the rules, and an allowed file never becomes too young.
 */

import type { FileRecord } from '../../../contract/records/packages.js'
import type { ReasonSource } from '../../../format/reason.js'
import type { SingleRepository } from '../../../format/repository.js'
import { Memo } from '../../../runtime/memo.js'
import type { Arrival } from '../../../stores/arrival.js'
import { isPending, PENDING } from '../../../stores/metadata/lease.js'

type FoundAtPath = FileRecord | Arrival | undefined

export interface AllowedFilesParts {
  /** The repository behind its rules. */
  repository: Pick<SingleRepository, 'fileStamp' | 'revision'>
  reasons: Pick<ReasonSource, 'digest'>
  nowMs: () => number
}

interface AllowedFile {
  file: FileRecord
  stamp: string
  sinceMs: number
}

interface JoinedStamp {
  unscreened: string
  digest: string
  joined: string
}

/** In bytes, with the file's record and its stamps. */
const ALLOWED_FILE_BYTES = 1000

export class AllowedFiles {
  readonly #parts: AllowedFilesParts
  readonly #known = new Memo<AllowedFile>(ALLOWED_FILE_BYTES)
  readonly #stamps = new WeakMap<FileRecord, JoinedStamp>()

  constructor(parts: AllowedFilesParts) {
    this.#parts = parts
  }

  /** Joins a file's stamp with the digest of the reasons. The same string is returned while nothing changes, since it is compared for each download. */
  stampOf(file: FileRecord, unscreened: string): string {
    const { digest } = this.#parts.reasons
    const known = this.#stamps.get(file)
    if (known?.unscreened === unscreened && known.digest === digest) return known.joined
    const joined = `${unscreened}~${digest}`
    this.#stamps.set(file, { unscreened, digest, joined })
    return joined
  }

  /** `judged` finds the file and applies the rules. */
  async find(path: string, judged: () => Promise<FoundAtPath>): Promise<FoundAtPath> {
    const { repository, reasons, nowMs } = this.#parts
    const known = this.#known.get(path)
    if (known && repository.fileStamp(known.file) === known.stamp && nowMs() >= known.sinceMs) return known.file
    const [{ revision }, { digest }] = [repository, reasons]
    const found = await judged()
    // After a change, a stamp taken now may not belong to the verdict.
    if (!found || !('digest' in found) || repository.revision !== revision || reasons.digest !== digest) return found
    const stamp = lastingStamp(repository, found)
    if (stamp !== undefined) this.#known.set(path, { file: found, stamp, sinceMs: nowMs() })
    return found
  }
}

/** undefined also for a file that a node has accepted while it is cut off, since that can change without a change in the log. */
export function lastingStamp(repository: Pick<SingleRepository, 'fileStamp'>, file: FileRecord): string | undefined {
  const stamp = repository.fileStamp(file)
  return stamp === undefined || isPending(stamp) || (file.number ?? 0) >= PENDING ? undefined : stamp
}
