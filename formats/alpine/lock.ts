/** Reads the lock files of apko. They name each package by its URL, and by the checksum that indexes have for it. */

import {
  emptyContent,
  type FileSum,
  type LockContent,
  type LockedVersion,
  type LockSupport,
  type NeededFile,
  type Platform,
  withoutRepeats,
  withoutVersion,
} from '../../protocol/format/lock-file.js'
import { membersOf, type Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readBeginning } from '../archive/beginning.js'
import { isObject, parseJson, stringIn } from '../text/json.js'
import { readEntry, readStanza } from './entry.js'
import { architectureOf, directoryOf, fileName } from './name.js'
import { noarchPath } from './noarch.js'
import { ApkReader } from './package.js'

/** The architectures that have other names in OCI. */
const IN_OCI = new Map(
  Object.entries({ x86_64: 'amd64', aarch64: 'arm64', x86: '386', armhf: 'arm', armv7: 'arm', loongarch64: 'loong64' }),
)
/** What precedes the folder in the URLs of Cairn, Nexus, Artifactory and Gitea, or else in those of Alpine's mirrors. */
const BEFORE_FOLDER =
  /\/(?:repository\/[^/]+|artifactory\/(?:api\/alpine\/)?[^/]+|api\/packages\/[^/]+\/alpine)\/|\/(?=(?:v3\.\d+|edge|latest-stable)\/)/

export const lock: LockSupport = {
  names: 'apko.lock.json',
  // apko names the file after its configuration.
  files: [{ name: /.{1,255}\.lock\.json/, read: readApkoLock }],
  find,
  told: ({ path, meta }) => sumsOf(readStanza(readEntry(meta).get(path) ?? '').C),
  async sum(repository, { path, file }, signal) {
    const bytes = await repository.open({ ...file, path })
    const info = await readBeginning(new ApkReader(bytes.read(undefined, signal)))
    return sumsOf(info?.fields.C)[0] ?? ''
  },
}

function readApkoLock(text: string, platform?: Platform): LockContent {
  const document = parseJson(text, 'The lock file')
  const packages = isObject(document) && isObject(document.contents) ? document.contents.packages : undefined
  if (!Array.isArray(packages) || !packages.every(isObject))
    throw new RegistryError('invalid', "The lock file is not one of apko's")
  const content = emptyContent()
  for (const entry of packages) {
    const [name = '', version = '', url = '', checksum] = [entry.name, entry.version, entry.url, entry.checksum].map(
      stringIn,
    )
    const architecture = architectureOf(url)
    if (name === '' || url === '')
      throw new RegistryError('invalid', 'A package in the lock file has no name or no URL')
    if (platform && (IN_OCI.get(architecture) ?? architecture) !== platform.architecture) continue
    if (!/^https?:/.test(url)) content.elsewhere.push(`${name} (${url})`)
    else if (!URL.canParse(url)) content.unchecked.push({ package: name, version, reason: 'Its URL is malformed' })
    else if (version === '') content.unchecked.push(withoutVersion(name))
    // The rest of the URL may contain credentials.
    else
      content.locked.push({ package: name, version, files: [{ name: new URL(url).pathname, sums: sumsOf(checksum) }] })
  }
  return { ...content, locked: withoutRepeats(content.locked) }
}

function sumsOf(checksum: string | undefined): FileSum[] {
  return checksum ? [`apk:${checksum}`] : []
}

async function find(repository: Repository, locked: LockedVersion): Promise<NeededFile[]> {
  const needed: NeededFile[] = []
  for (const { name = '', sums } of locked.files) {
    const path = directoryIn(repository, directoryOf(name)) + fileName(locked)
    const isPlain = path.split('/').every((segment) => /^\w[\w.+~-]*$/.test(segment))
    needed.push({ name: path, path: isPlain ? ((await noarchPath(repository, path)) ?? path) : undefined, sums })
  }
  return needed
}

/** The part of a URL's directory that lies inside the repository. The file may have been locked against the upstream, or another mirror. */
function directoryIn(repository: Repository, directory: string): string {
  for (const { record } of membersOf(repository)) {
    const root = record.upstream ? new URL(record.upstream).pathname.replace(/\/?$/, '/') : '/'
    if (root !== '/' && directory.startsWith(root)) return directory.slice(root.length)
  }
  const before = BEFORE_FOLDER.exec(directory)
  return directory.slice(before ? before.index + before[0].length : 1)
}
