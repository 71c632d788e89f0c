/**
 * Reads .terraform.lock.hcl. It locks providers only, each with hashes that name no platform: `zh:` is the SHA-256 of an archive, and `h1:`
 * covers its unpacked files. Clients accept an archive that matches any of them.
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import {
  emptyContent,
  type LockContent,
  type LockedVersion,
  type LockSupport,
  type NeededFile,
  type Platform,
  withoutVersion,
} from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { ignoreOutage } from '../../protocol/registry/kinds/checks.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { lru } from '../../protocol/runtime/lru.js'
import { quoted } from '../text/quoted.js'
import { providerHash, UNPACKING_MS } from './archive.js'
import { type ProviderArchive, readEntry } from './entry.js'
import { blocksOf, readHcl } from './hcl.js'
import { fileAt, lastSegment, MOST_PLATFORMS, normalVersion, packageIn, USUAL_PLATFORMS } from './name.js'
import { archivesWithSums, descriptionOf, leadingArchive, providerRelease } from './release.js'

interface LockedArchives {
  archives: ProviderArchive[]
  /** The platforms or hashes for which no archive was found. */
  unmatched: string[]
}

/** The `h1:` hashes of archives, by digest. */
const hashes = lru<string>(1000)

export const lock: LockSupport = {
  names: '.terraform.lock.hcl',
  files: [{ name: /.*\.lock\.hcl/, read: readLock }],
  find,
  told: ({ path, meta }) => [readEntry(meta).contents[fileAt(path)?.platform ?? ''] ?? []].flat(),
  sum: (repository, { path }, signal) => hashAt(repository, path, signal),
  sumOfBytes: providerHash,
}

function readLock(text: string): LockContent {
  const content = emptyContent()
  for (const { head, attributes } of blocksOf(readHcl(text), 'provider')) {
    const [, address = ''] = head
    const name = packageIn(address, 'providers')
    if (name === undefined) throw new RegistryError('invalid', `${quoted(address)} is no address of a provider`)
    const version = normalVersion(attributes.get('version')?.[0] ?? '')
    const sums = (attributes.get('hashes') ?? []).map((hash) => hash.replace(/^zh:/, 'sha256:'))
    if (version === undefined) content.unchecked.push(withoutVersion(name))
    else content.locked.push({ package: name, version, files: [{ sums }] })
  }
  return content
}

async function find(
  repository: Repository,
  locked: LockedVersion,
  platform?: Platform,
): Promise<NeededFile[] | undefined> {
  const version = await repository.version(locked.package, locked.version)
  const leading = version && leadingArchive(version)
  if (!version || !leading) return undefined
  const sums = locked.files.flatMap((file) => file.sums)
  const all = await archivesWithSums(repository, version)
  const { archives, unmatched } = platform ? byPlatform(all, platform) : await byHashes(repository, version, all, sums)
  // Only `h1:` hashes are locked through the network mirror, which reads no other description than the leading one.
  const isOfMirror = sums.length > 0 && sums.every((sum) => sum.startsWith('h1:'))
  const described = isOfMirror ? [leading] : [leading, ...archives]
  const descriptions = leading.sha256 === undefined ? new Set(described.map(descriptionOf)) : []
  return [
    ...archives.map(({ path }) => ({ name: lastSegment(path), path, sums })),
    ...unmatched.map((name) => ({ name, path: undefined, sums })),
    ...[...descriptions].map((path) => ({ name: lastSegment(path), path, sums: [] })),
  ]
}

function byPlatform(all: ProviderArchive[], { os, architecture }: Platform): LockedArchives {
  const wanted = `${os}_${architecture}`
  const archives = all.filter(({ platform }) => platform === wanted)
  return { archives, unmatched: archives.length === 0 ? [wanted] : [] }
}

/**
 * Through a network mirror, Terraform locks only `h1:` hashes, which upstreams do not tell. Archives are then unpacked until each hash is
 * found: first those that somebody has downloaded, then those of the usual platforms. An `h1:` hash beside `zh:` hashes may be
 * the only one of its platform, so it is looked for, too.
 */
async function byHashes(
  repository: Repository,
  version: VersionRecord,
  all: ProviderArchive[],
  sums: string[],
): Promise<LockedArchives> {
  const archives = all.filter(({ sha256 }) => sums.length === 0 || sums.includes(`sha256:${sha256}`))
  const isMatched = archives.length > 0
  const foreign = isMatched ? await foreignHashes(repository, version, all, sums) : []
  const unmatched = new Set(sums.filter((sum) => sum.startsWith('h1:')))
  if (isMatched && unmatched.size === 0) return { archives, unmatched: foreign }
  const stored = await repository.files({ prefix: `${version.package}/${version.version}/`, limit: 2 * MOST_PLATFORMS })
  const candidates = new Set([
    ...all.filter(({ path }) => stored.some((file) => file.path === path)),
    ...USUAL_PLATFORMS.flatMap((usual) => all.filter(({ platform }) => platform === usual)),
    ...archives,
  ])
  const { contents } = readEntry(version.meta)
  let lacksLocked = false
  for (const archive of candidates) {
    if (unmatched.size === 0) break
    const hash = contents[archive.platform] ?? (await hashAt(repository, archive.path).catch(ignoreOutage))
    const isLocked = archives.includes(archive)
    lacksLocked ||= isLocked && !hash
    if (hash && unmatched.delete(hash) && !isLocked) archives.push(archive)
  }
  return {
    // If nothing matches, one archive is reported as different.
    archives: archives.length > 0 ? archives : [...candidates, ...all].slice(0, 1),
    // A locked archive that is not here is reported by its name, and may have any of the remaining hashes.
    unmatched: [...foreign, ...(lacksLocked ? [] : unmatched)],
  }
}

/** The `zh:` hashes that the release lacks. Clients lock all lines of its checksums, which may also name a manifest. */
async function foreignHashes(
  repository: Repository,
  version: VersionRecord,
  all: ProviderArchive[],
  sums: string[],
): Promise<string[]> {
  const leading = leadingArchive(version)
  const release = leading && (await providerRelease(repository, version, leading))
  const known = [...all.map(({ sha256 }) => sha256), ...(release?.sums.match(/^[0-9a-f]{64}/gm) ?? [])]
  const own = new Set(known.map((sha256) => `sha256:${sha256}`))
  return sums.filter((sum) => sum.startsWith('sha256:') && !own.has(sum)).map((sum) => sum.replace('sha256:', 'zh:'))
}

async function hashAt(repository: Repository, path: string, signal = deadline(UNPACKING_MS)): Promise<string> {
  const file = await repository.file(path)
  if (!file) return ''
  const hash = hashes.get(file.digest) ?? (await providerHash(await repository.open(file), file.package, signal))
  hashes.set(file.digest, hash)
  return hash
}
