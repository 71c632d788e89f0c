/** Summarizes how much of a lock file a registry holds, as a number and in words. */

import { versionKey } from '../../format/lock-file.js'
import type { LockedFileState, LockedVersionState } from './holding.js'

export interface LockVerdict {
  versions: number
  held: number
  /** Rounded down, so that 100 means all versions. */
  percent: number
  missing: MissingFile[]
}

export interface MissingFile {
  package: string
  version: string
  /** null: nothing is known of the version. */
  file: string | null
  /** Whether the registry has other bytes than the lock file names. */
  differs: boolean
  reason: string
}

/** `any`: one file of a version is enough. */
export function verdictOf(found: readonly LockedVersionState[], any: boolean): LockVerdict {
  const missing = found.flatMap((one) => missingIn(one, any))
  const lacking = new Set(missing.map(versionKey))
  const [versions, held] = [found.length, found.length - lacking.size]
  const percent = versions === 0 ? 0 : Math.floor((held / versions) * 1000) / 10
  return { versions, held, percent, missing }
}

/** Whether the version is stored completely. */
export function isWhole(found: LockedVersionState, any: boolean): boolean {
  return missingIn(found, any).length === 0
}

export function sentenceOf({ package: name, version, file, reason }: MissingFile): string {
  return `${`${name} ${version}`.trim()}: ${file === null ? '' : `${file}: `}${reason}`
}

function missingIn({ package: name, version, files, reason }: LockedVersionState, any: boolean): MissingFile[] {
  const common = { package: name, version }
  if (reason !== undefined || files.length === 0)
    return [{ ...common, file: null, differs: false, reason: reason ?? 'No file of it is known' }]
  if (any && files.some(isHeld)) return []
  return files
    .filter((file) => !isHeld(file))
    .map((file) => ({
      ...common,
      file: file.name,
      differs: file.state === 'differs',
      reason: file.reason ?? 'It is not here',
    }))
}

function isHeld({ state }: LockedFileState): boolean {
  return state === 'held' || state === 'fetched'
}
