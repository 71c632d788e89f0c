/** Lists the manifests and blobs of one image at another registry. */

import type { PromisedHashes } from '../../protocol/contract/records/files.js'
import type { InventoryFile, OtherDocument, OtherRegistry } from '../../protocol/format/inventory.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { eachOf, fieldsOf, pagesFrom, unreadFile } from '../text/inventory.js'
import { stringsIn } from '../text/json.js'
import { isoTime } from '../text/time.js'
import { digestOf, isDigest } from './digest.js'
import { MANIFESTS, type ParsedManifest, parseManifest } from './manifest.js'
import { blobPath, isName, isTag, manifestPath } from './name.js'
import { parseReferrerList } from './referrer.js'

export interface ImageAtSource {
  /** The image's name at the registry. */
  name: string
  /** The image's name here. */
  as: string
  /** Tags and digests, if the registry's own API tells more than the protocol. Default: all tags. */
  references?: readonly string[]
}

interface FoundManifest {
  digest: string
  size: number
  manifest: ParsedManifest
  document: OtherDocument
}

export const MANIFEST_REQUEST = { headers: { accept: MANIFESTS.join(', ') } }
const IMAGE_CONFIG = /^application\/vnd\.(?:oci\.image\.config\.v1|docker\.container\.image\.v1)\+json$/
/** Reproducible builds state a date from before there were images. */
const FIRST_IMAGES = '2013'

export async function* imageFiles(registry: OtherRegistry, image: ImageAtSource): AsyncIterable<InventoryFile> {
  const { name, as } = image
  if (!isName(name) || !isName(as)) return yield { path: as, refusal: 'That is no name of an image' }
  yield* await new ImageWalk(registry, image).files().catch((error: unknown) => [unreadFile(error, as, `${as}/`)])
}

class ImageWalk {
  readonly #registry: OtherRegistry
  readonly #image: ImageAtSource
  /** The keys are paths. Whatever a manifest needs comes before it. */
  readonly #files = new Map<string, InventoryFile>()
  /** Manifests that were met, by digest. */
  readonly #met = new Set<string>()
  #hasReferrers = true

  constructor(registry: OtherRegistry, image: ImageAtSource) {
    this.#registry = registry
    this.#image = image
  }

  async files(): Promise<Iterable<InventoryFile>> {
    const references = this.#image.references ?? this.#tags()
    const tagged = eachOf(this.#registry, references, async (reference) => [
      { reference, digest: await this.#visit(reference) },
    ])
    const tags = new Map<string, string[]>()
    for await (const { reference, digest } of tagged)
      if (digest !== undefined && !isDigest(reference)) tags.set(digest, [...(tags.get(digest) ?? []), reference])
    for (const [digest, named] of tags)
      this.#files.get(manifestPath(this.#image.as, digest))?.tags?.push(...named.sort())
    await this.#visitUntagged()
    return this.#files.values()
  }

  /** A manifest that has lost its tags is no longer listed, but deployments that pin its digest still pull it. */
  async #visitUntagged(): Promise<void> {
    const folder = manifestPath(this.#image.as, '')
    for (const { path, tags = [] } of (await this.#registry.copied?.(this.#image.as)) ?? []) {
      const digest = path.startsWith(folder) ? path.slice(folder.length) : ''
      // A tag that could not be read may still name the manifest, which must not be listed as untagged then.
      const mayBeTagged = tags.some((tag) => this.#files.get(folder + tag)?.hides !== undefined)
      if (isDigest(digest) && !mayBeTagged) await this.#visit(digest, true)
    }
  }

  async *#tags(): AsyncGenerator<string, void, undefined> {
    for await (const page of pagesFrom(this.#registry, this.#url('tags/list'), { subject: this.#image.name })) {
      const { tags } = await fieldsOf(page)
      if (tags === undefined) throw new RegistryError('upstream', 'The source sent something else than a list of tags')
      yield* stringsIn(tags).filter(isTag)
    }
  }

  /** Returns the manifest's digest; undefined: it is listed as refused, or `mayBeGone` is set and the source has deleted it. */
  async #visit(reference: string, mayBeGone = false): Promise<string | undefined> {
    if (this.#met.has(reference)) return reference
    const found = await this.#read(reference, mayBeGone).catch((error: unknown) =>
      this.#addUnread(error, `manifests/${reference}`),
    )
    if (!found || this.#met.has(found.digest)) return found?.digest
    const { digest, size, manifest } = found
    this.#met.add(digest)
    // A build cache names blobs in its index.
    const isBlob = ({ mediaType }: { mediaType: string }) => !MANIFESTS.includes(mediaType)
    for (const blob of [...manifest.blobs, ...manifest.manifests.filter(isBlob)])
      this.#add({
        path: blobPath(this.#image.as, blob.digest),
        location: this.#url(`blobs/${blob.digest}`).href,
        size: blob.size,
        digests: hashesIn(blob.digest),
      })
    for (const part of manifest.manifests) if (!isBlob(part)) await this.#visit(part.digest)
    this.#add({
      path: manifestPath(this.#image.as, digest),
      location: this.#url(`manifests/${digest}`).href,
      size,
      digests: hashesIn(digest),
      mediaType: manifest.mediaType,
      publishedAt: await this.#dateOf(found),
      tags: [],
    })
    const referrers = await this.#referrers(digest).catch((error: unknown) =>
      this.#addUnread(error, `referrers/${digest}`),
    )
    for (const referrer of referrers ?? []) await this.#visit(referrer)
    return digest
  }

  async #read(reference: string, mayBeGone: boolean): Promise<FoundManifest | undefined> {
    const path = manifestPath(this.#image.as, reference)
    const refuse = (refusal: string) => void this.#add({ path, refusal })
    // The copy here may be the only whole one, so damage at the source does not count as a deletion.
    const damaged = (refusal: string) => void this.#add({ path, refusal, hides: `${this.#image.as}/` })
    const request = { ...MANIFEST_REQUEST, subject: this.#image.name }
    const document = await this.#registry.document(this.#url(`manifests/${reference}`), request)
    if (!document) return mayBeGone ? undefined : refuse('The source names this manifest, and does not have it')
    if ((await fieldsOf(document)).schemaVersion === 1) return refuse("No current client reads Docker's schema 1")
    const { body, headers } = document
    const stated = isDigest(reference) ? reference : (headers.get('docker-content-digest') ?? '')
    const digest = digestOf(body, stated)
    if (isDigest(stated) && digest !== stated) return damaged(`The source sent other bytes than those of ${stated}`)
    try {
      const type = MANIFESTS.find((one) => headers.get('content-type')?.startsWith(one))
      return { digest, size: body.length, manifest: parseManifest(body, type), document }
    } catch (error) {
      if (error instanceof RegistryError) return damaged(error.message)
      throw error
    }
  }

  /** Older registries have no such list. There, clients keep it under a tag. */
  async #referrers(subject: string): Promise<string[]> {
    if (!this.#hasReferrers) return []
    const lists = []
    const pages = pagesFrom(this.#registry, this.#url(`referrers/${subject}`), { subject: this.#image.name })
    for await (const { body } of pages) lists.push(parseReferrerList(body, subject))
    this.#hasReferrers = lists[0] !== undefined
    return lists.flatMap((list) => list ?? []).map(({ digest }) => digest)
  }

  /** An index has the date of its newest image. */
  async #dateOf({ manifest, document }: FoundManifest): Promise<string | undefined> {
    const [config] = manifest.blobs
    const said =
      isoTime(document.headers.get('last-modified')) ??
      isoTime(manifest.annotations?.['org.opencontainers.image.created']) ??
      (config && IMAGE_CONFIG.test(config.mediaType) ? await this.#builtAt(config.digest) : undefined)
    const parts = manifest.manifests.map(({ digest }) => this.#files.get(manifestPath(this.#image.as, digest)))
    const date =
      said ??
      parts
        .map((part) => part?.publishedAt ?? '')
        .sort()
        .at(-1)
    return date !== undefined && date > FIRST_IMAGES ? date : undefined
  }

  async #builtAt(config: string): Promise<string | undefined> {
    // The download of a configuration that the registry refuses will tell what is wrong with it.
    const document = await this.#registry
      .document(this.#url(`blobs/${config}`), { subject: this.#image.name })
      .catch((error: unknown) => void unreadFile(error, config))
    return isoTime((await fieldsOf(document)).created)
  }

  #add(file: InventoryFile): void {
    this.#files.set(file.path, file)
  }

  #addUnread(error: unknown, path: string): undefined {
    const folder = `${this.#image.as}/`
    this.#add(unreadFile(error, folder + path, folder))
  }

  #url(path: string): URL {
    return new URL(`/v2/${this.#image.name}/${path}`, this.#registry.url)
  }
}

function hashesIn(digest: string): PromisedHashes {
  const [algorithm, hex = ''] = digest.split(':')
  return algorithm === 'sha512' ? { sha512: hex } : { sha256: hex }
}
