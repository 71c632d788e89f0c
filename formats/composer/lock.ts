/** Reads composer.lock. */

import { unescape as unescaped } from 'node:querystring'
import {
  emptyContent,
  type LockContent,
  type LockedVersion,
  type LockSupport,
  type NeededFile,
  withoutVersion,
} from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fieldsIn } from '../text/facts.js'
import { isObject, type JsonObject, parseJson, stringIn } from '../text/json.js'
import { distOf } from './entry.js'
import { archivePath, isCommit, parseArchivePath, recordedVersion } from './path.js'
import { canonicalVersion } from './version.js'

export const lock: LockSupport = {
  names: 'composer.lock',
  files: [{ name: /composer.*\.lock/, read: readLock }],
  find,
}

function readLock(text: string): LockContent {
  const content = emptyContent()
  const bypassing: string[] = []
  for (const entry of entriesIn(parseJson(text, 'The lock file'))) {
    const [name, version, dist] = [
      stringIn(entry.name).toLowerCase(),
      canonicalVersion(stringIn(entry.version)),
      distOf(entry),
    ]
    // Composer downloads nothing for a metapackage.
    if (entry.type === 'metapackage') continue
    if (!dist) content.elsewhere.push(name)
    else if (version === undefined) content.unchecked.push(withoutVersion(name))
    else {
      const file = { name: archivePath(name, version, dist), sums: dist.shasum ? [`sha1:${dist.shasum}`] : [] }
      content.locked.push({ package: name, version: recordedVersion(version, dist), files: [file] })
      if (!leadsTo(entry, file.name)) bypassing.push(name)
    }
  }
  // These archives can be fetched and held, but an installation would not ask for them.
  if (bypassing.length > 0) {
    const reason = `${bypassing.length} of its addresses, such as that of ${bypassing[0]}, lead past the registry or to another archive; run “composer update mirrors”`
    content.unchecked.push({ package: 'composer.lock', version: '', reason })
  }
  return content
}

/** Whether the address has the form of Cairn's, names the package and version of `path`, and names no other commit. */
function leadsTo({ dist }: JsonObject, path: string): boolean {
  const segments = stringIn(isObject(dist) && dist.url)
    .split(/\/|%2F/i)
    .map((one) => unescaped(one))
  const end = segments.slice(-path.split('/').length).join('/')
  const [named, locked] = [parseArchivePath(end), parseArchivePath(path)]
  if (!named || !locked || named.name !== locked.name || named.version !== locked.version) return false
  return named.stem === locked.stem || !isCommit(named.stem)
}

/** An archive stays here when the upstream moves its tag or branch, and only that of the locked commit will do. */
async function find(
  repository: Repository,
  { package: name, version, files: [locked] }: LockedVersion,
): Promise<NeededFile[] | undefined> {
  const listed = await repository.version(name, version)
  const named = parseArchivePath(locked?.name ?? '')
  const commit = named?.name === name && isCommit(named.stem) ? named.stem : undefined
  const isListed = commit === undefined || commit === distOf(fieldsIn(listed?.meta ?? ''))?.reference
  const path = isListed ? listed?.files[0]?.path : locked?.name
  return path === undefined ? undefined : [{ name: path, path, sums: locked?.sums ?? [] }]
}

export function entriesIn(document: unknown): JsonObject[] {
  const entries = isObject(document) ? [document.packages, document['packages-dev'] ?? []].flat() : undefined
  if (entries?.every((one): one is JsonObject => isObject(one) && typeof one.name === 'string')) return entries
  throw new RegistryError('invalid', "The lock file is not one of Composer's")
}
