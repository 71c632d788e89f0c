/**
 * Remembers which recorded files the rules have allowed, so that a cached download is judged once. A verdict holds while the file's stamp
 * stays the same, since that covers its package and the rules, and an allowed file never becomes too young.
 */
import { isPending, PENDING } from '../leases/lease.js'
import type { FileRecord } from '../records/packages.js'
import { lru } from '../runtime/lru.js'
import type { Arrival } from './arrival.js'

type FoundAtPath = FileRecord | Arrival | undefined

export interface AllowedFilesParts {
  /** undefined: the file can change without a new stamp. */
  stampOf: (file: FileRecord) => string | undefined
  nowMs: () => number
}

interface AllowedFile {
  file: FileRecord
  /** The stamp that the file had both before and after it was judged. */
  stamp: string | undefined
  sinceMs: number
}

const REMEMBERED = 20_000

export class AllowedFiles {
  readonly #parts: AllowedFilesParts
  readonly #known = lru<AllowedFile>(REMEMBERED)

  constructor(parts: AllowedFilesParts) {
    this.#parts = parts
  }

  /**
   * `judged` finds the file and applies the rules, and `unjudged` only finds it. The stamp from before a verdict needs the file's record,
   * so a file is remembered from its second request on.
   */
  async find(
    path: string,
    judged: () => Promise<FoundAtPath>,
    unjudged: () => Promise<FoundAtPath>,
  ): Promise<FoundAtPath> {
    const { nowMs } = this.#parts
    const known = this.#known.get(path)
    const stamp = known && this.#stampOf(known.file)
    const isUnchanged = (found: FoundAtPath) =>
      known !== undefined &&
      stamp !== undefined &&
      isRecord(found) &&
      isSameFile(found, known.file) &&
      this.#stampOf(found) === stamp
    if (known && stamp !== undefined && stamp === known.stamp && nowMs() >= known.sinceMs) {
      const found = await unjudged()
      if (isUnchanged(found)) return found
    }
    const found = await judged()
    if (isRecord(found))
      this.#known.set(path, { file: found, stamp: isUnchanged(found) ? stamp : undefined, sinceMs: nowMs() })
    return found
  }

  /** A file that a node has accepted while it is cut off can change without a change in the log. */
  #stampOf(file: FileRecord): string | undefined {
    const stamp = this.#parts.stampOf(file)
    return stamp === undefined || isPending(stamp) || (file.number ?? 0) >= PENDING ? undefined : stamp
  }
}

function isRecord(found: FoundAtPath): found is FileRecord {
  return found !== undefined && 'digest' in found
}

function isSameFile(a: FileRecord, b: FileRecord): boolean {
  return a.digest === b.digest && a.number === b.number && a.package === b.package && a.version === b.version
}
