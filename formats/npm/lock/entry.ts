/**
 * The parts that the lock files of npm, pnpm and Yarn have in common: the fields of one locked version, and whether it comes from a
 * registry.
 */
import {
  emptyContent,
  type LockContent,
  type LockedVersion,
  type Platform,
  withoutVersion,
} from '../../../protocol/format/lock-file.js'
import { promisedBy } from '../integrity.js'

export interface NpmLockEntry {
  name: string
  version: string
  /** The URL of the tarball or another source; '' for the registry. */
  resolved: string
  /** Subresource Integrity; '' when unknown. */
  integrity: string
  /** The notation is that of package.json: an empty list means all, and '!' excludes a value. */
  os: readonly string[]
  cpu: readonly string[]
}

/** Separates the versions that a registry has from those with another source, and drops those that are not for the platform. */
export function contentOf(entries: Iterable<NpmLockEntry>, platform: Platform | undefined): LockContent {
  const content = emptyContent()
  for (const entry of entries) {
    if (platform && !(wants(entry.os, osOf(platform)) && wants(entry.cpu, cpuOf(platform)))) continue
    const locked = lockedBy(entry)
    if (locked) content.locked.push(locked)
    else if (entry.resolved === '' && !/[:/]/.test(entry.version)) content.unchecked.push(withoutVersion(entry.name))
    else content.elsewhere.push(`${entry.name} (${entry.resolved || entry.version})`)
  }
  return content
}

/** {URL of any registry}/{package}/-/{file}.tgz. The name of a package has at most 214 characters. */
const TARBALL = /^https?:\/\/(?:[^/]+\/)+?((?:@[^/]{1,214}(?:\/|%2f))?[^/@]{1,214})\/-\/[^/]+\.tgz$/i
const VERSION = /^\d+\.\d+\.\d+(?:[-+][0-9A-Za-z.+-]+)?$/

function lockedBy({ name, version, resolved, integrity }: NpmLockEntry): LockedVersion | undefined {
  if (!VERSION.test(version)) return undefined
  const named = TARBALL.exec(resolved.replace(/[?#].*/s, ''))?.[1]
  // Some registries have their tarballs at other paths. Those are recognised by their hash, because the archive of a Git repository has
  // none.
  if (resolved !== '' && named === undefined && !(/^https?:/.test(resolved) && integrity !== '')) return undefined
  const sums = strongest(integrity, /#([0-9a-f]{40})$/.exec(resolved)?.[1])
  return { package: named?.replace(/%2f/i, '/') ?? name, version, files: [{ sums }] }
}

function strongest(integrity: string, shasum: string | undefined): string[] {
  const { sha512, sha256, sha1 } = promisedBy({ integrity, shasum }) ?? {}
  if (sha512) return [`sha512:${sha512}`]
  if (sha256) return [`sha256:${sha256}`]
  return sha1 ? [`sha1:${sha1}`] : []
}

function wants(listed: readonly string[], value: string): boolean {
  if (listed.includes(`!${value}`)) return false
  const only = listed.filter((each) => !each.startsWith('!'))
  return only.length === 0 || only.includes(value) || only.includes('any')
}

/** Node's names for the operating systems and processors that OCI names differently. */
function osOf({ os }: Platform): string {
  return os === 'windows' ? 'win32' : os
}

function cpuOf({ architecture }: Platform): string {
  return { amd64: 'x64', 386: 'ia32' }[architecture] ?? architecture
}
