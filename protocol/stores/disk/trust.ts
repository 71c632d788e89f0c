/**
 * Remembers which blobs this process has verified completely, and the state of their files at that time. While inode, size and times are
 * unchanged and the check is recent, the bytes are read without hashing them again, which would halve the throughput.
 */
import type { Stats } from 'node:fs'
import { lru } from '../../runtime/lru.js'

/** The properties of a file that are compared. */
export type FileState = Pick<Stats, 'dev' | 'ino' | 'size' | 'mtimeMs' | 'ctimeMs'>

/** File times have a resolution of up to 10 ms, so a second change shortly after the first could go unnoticed. */
const SETTLED_MS = 50
const ENTRIES = 100_000

/** When bytes were verified, and the state of their file before that. */
export interface FileCheck {
  readonly state: FileState
  readonly atMs: number
}

export class Trust {
  readonly #checks = lru<FileCheck>(ENTRIES)
  readonly #reverifyMs: number
  readonly #now: () => number

  constructor(options: { reverifyMs: number; now: () => number }) {
    this.#reverifyMs = options.reverifyMs
    this.#now = options.now
  }

  get nowMs(): number {
    return this.#now()
  }

  /** Records the time and the state of the file before a check. */
  begin(file: FileState): FileCheck {
    const { dev, ino, size, mtimeMs, ctimeMs } = file
    return { state: { dev, ino, size, mtimeMs, ctimeMs }, atMs: this.#now() }
  }

  /** Call this after every byte was correct. The check counts only if the file did not change meanwhile. */
  add(root: string, check: FileCheck, file: FileState): void {
    if (same(check.state, file) && isSettled(check)) this.#checks.set(root, check)
  }

  /** The next read hashes the bytes again. */
  forget(root: string): void {
    this.#checks.delete(root)
  }

  /** Uses the root of the hash tree as key, so that the result applies to the bytes that the caller's record describes. */
  has(root: string, file: FileState): boolean {
    return this.checkOf(root, file) !== undefined
  }

  /** The check that verified the whole blob, as long as it is valid. */
  checkOf(root: string, file: FileState): FileCheck | undefined {
    const check = this.#checks.get(root)
    return check && this.holds(check, file) ? check : undefined
  }

  /** Whether a check is still valid: the file is unchanged, and the check is recent. */
  holds(check: FileCheck, file: FileState): boolean {
    return same(check.state, file) && this.isYoung(check.atMs)
  }

  /** Whether bytes that were verified at this time still count as correct without checking the file. */
  isYoung(checkedMs: number): boolean {
    return this.#now() - checkedMs < this.#reverifyMs
  }

  /** When the bytes of a blob that was just read were verified: now, or in an earlier check. */
  checkedMs(root: string): number {
    return this.#checks.get(root)?.atMs ?? this.#now()
  }
}

/** Whether a change after the check would be noticed. */
export function isSettled({ state, atMs }: FileCheck): boolean {
  return state.ctimeMs < atMs - SETTLED_MS
}

function same(a: FileState, b: FileState): boolean {
  return a.ino === b.ino && a.dev === b.dev && a.size === b.size && a.mtimeMs === b.mtimeMs && a.ctimeMs === b.ctimeMs
}
