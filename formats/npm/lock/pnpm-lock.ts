/**
 * Reads pnpm-lock.yaml, versions 5 to 9. This is not a YAML parser: it only supports the layout in which pnpm writes the file.
 *
 *     packages:
 *
 *       '@scope/name@1.0.0':                     /@scope/name@1.0.0(peer@2.0.0)  /@scope/name/1.0.0_peer@2.0.0
 *         resolution: {integrity: sha512-…}
 *         cpu: [arm64]
 */

import type { LockContent, Platform } from '../../../protocol/format/lock-file.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { contentOf, type NpmLockEntry } from './entry.js'

const KEY = /^ {2}(['"]?)(\S.*?)\1:\s*$/
const INTEGRITY = /^ {4,6}(?:resolution: \{(?:.*, )?)?integrity: ([^\s,}]+)/
const TARBALL = /^ {4,6}(?:resolution: \{(?:.*, )?)?(?:tarball|repo|directory): ([^\s,}]+)/
const FIELD = /^ {4}(os|cpu): \[(.*)\]\s*$/

export function readPnpmLock(source: string, platform?: Platform): LockContent {
  const lines = source.split(/\r?\n/)
  if (!lines.some((line) => line.startsWith('lockfileVersion:')))
    throw new RegistryError('invalid', "The lock file is not one of pnpm's")
  return contentOf(entries(lines), platform)
}

function* entries(lines: readonly string[]): Iterable<NpmLockEntry> {
  let entry: NpmLockEntry | undefined
  let inside = false
  for (const [i, line] of lines.entries()) {
    const isTop = /^[\w'"-]+:|^---/.test(line)
    if (isTop) inside = line.startsWith('packages:')
    if (isTop || /^\s*(?:#|$)/.test(line) || (!inside && /^\s/.test(line))) continue
    const key = KEY.exec(line)?.[2]
    if (key !== undefined) {
      if (entry) yield entry
      entry = named(key)
    } else if (entry && line.startsWith('    ')) entry = filled(entry, line)
    else throw new RegistryError('invalid', `Line ${i + 1} of the lock file is not as pnpm writes it`)
  }
  if (entry) yield entry
}

function named(key: string): NpmLockEntry {
  const plain = key.replace(/^\//, '').replace(/\(.*/s, '')
  const [, name = plain, version = ''] =
    /^((?:@[^/@]+\/)?[^/@]+)@(.+)$/.exec(plain) ?? /^((?:@[^/]+\/)?[^/]+)\/([^_/]+)(?:_.*)?$/.exec(plain) ?? []
  return { name, version, resolved: '', integrity: '', os: [], cpu: [] }
}

function filled(entry: NpmLockEntry, line: string): NpmLockEntry {
  const integrity = INTEGRITY.exec(line)?.[1] ?? entry.integrity
  const resolved = TARBALL.exec(line)?.[1] ?? entry.resolved
  const [, field, list = ''] = FIELD.exec(line) ?? []
  const values = list.split(',').map((each) => each.trim().replace(/^'(.*)'$|^"(.*)"$/, '$1$2'))
  return { ...entry, integrity, resolved, ...(field === undefined ? {} : { [field]: values }) }
}
