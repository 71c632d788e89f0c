/**
 * Lists of images, one reference per line: '{host}/{name}:{tag}@{digest}', where the host, the tag and the digest are optional. An image
 * needs its manifest and everything that the manifest refers to, down to the layers. An index needs its images for one platform, or all of
 * them.
 */

import type { LockContent, LockedVersion, LockSupport, NeededFile, Platform } from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, parseJson } from '../text/json.js'
import { isDigest } from './digest.js'
import { MANIFEST_LIMIT, parseAcceptedManifest } from './manifest.js'
import { blobPath, manifestPath } from './name.js'

export const lock: LockSupport = {
  names: 'a list of images, one a line',
  files: [{ name: /.*/, read: readImages }],
  find,
}

const REFERENCE =
  /^(?:([a-z0-9.-]+(?::\d+)?)\/)?([a-z0-9._/-]+?)(?::([\w.-]{1,128}))?(?:@(sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128}))?$/i
const MAX_MANIFESTS = 1000

/**
 * The version is the digest if there is one, otherwise the tag. The first part of a name counts as a host only if it looks like one, as in
 * Docker.
 */
function readImages(source: string): LockContent {
  const locked: LockedVersion[] = []
  for (const [i, line] of source.split(/\r?\n/).entries()) {
    const text = line.replace(/#.*/s, '').trim()
    if (text === '') continue
    const [, first, rest, tag = 'latest', digest] = REFERENCE.exec(text) ?? []
    if (rest === undefined) throw new RegistryError('invalid', `Line ${i + 1} is no reference of an image`)
    const isHost = first !== undefined && (/[.:]/.test(first) || first === 'localhost')
    const name = first === undefined || isHost ? rest : `${first}/${rest}`
    locked.push({ package: name, version: digest ?? tag, files: [] })
  }
  return { locked, elsewhere: [] }
}

async function find(
  repository: Repository,
  { package: written, version }: LockedVersion,
  platform?: Platform,
): Promise<NeededFile[] | undefined> {
  const name = imageIn(repository, written)
  const digest = isDigest(version) ? version : await repository.tag(name, version)
  return digest === undefined ? undefined : new Walk(repository, name, platform).from(digest)
}

/** References to images of this registry begin with the key of the repository. */
function imageIn({ key }: Repository, name: string): string {
  return name.startsWith(`${key}/`) ? name.slice(key.length + 1) : name
}

/**
 * Collects everything that a pull of a manifest needs. A manifest that cannot be read is still listed as needed, but without its contents.
 */
class Walk {
  readonly #repository: Repository
  readonly #name: string
  readonly #platform: Platform | undefined
  readonly #needed = new Map<string, NeededFile>()

  constructor(repository: Repository, name: string, platform: Platform | undefined) {
    this.#repository = repository
    this.#name = name
    this.#platform = platform
  }

  async from(digest: string): Promise<NeededFile[]> {
    const queue = [digest]
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const path = manifestPath(this.#name, next)
      if (this.#needed.has(path)) continue
      if (this.#needed.size > MAX_MANIFESTS) throw new RegistryError('invalid', `${this.#name} has too many manifests`)
      this.#add(path, next)
      const bytes = await this.#read(path)
      if (!bytes) continue
      const { blobs } = parseAcceptedManifest(bytes)
      for (const blob of blobs) this.#add(blobPath(this.#name, blob.digest), blob.digest)
      queue.push(...children(bytes, this.#platform))
    }
    return [...this.#needed.values()]
  }

  #add(path: string, digest: string): void {
    this.#needed.set(path, { name: path, path, sums: [digest] })
  }

  /** Returns undefined when the manifest is absent, or when its source cannot be reached. */
  async #read(path: string): Promise<Buffer | undefined> {
    try {
      const file = await this.#repository.file(path)
      return file && (await collect((await this.#repository.open(file)).read(), MANIFEST_LIMIT))
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'unavailable') return undefined
      throw error
    }
  }
}

/** The manifests of an index that suit the platform. Manifests without a platform suit all. */
function children(bytes: Buffer, platform: Platform | undefined): string[] {
  const document = parseJson(bytes, 'The manifest')
  const manifests = isObject(document) && Array.isArray(document.manifests) ? document.manifests.filter(isObject) : []
  return manifests
    .filter(({ platform: of }) => {
      if (!platform || !isObject(of)) return true
      return of.os === platform.os && of.architecture === platform.architecture
    })
    .flatMap(({ digest }) => (typeof digest === 'string' ? [digest] : []))
}
