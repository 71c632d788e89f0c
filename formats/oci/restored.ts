/**
 * Restores what was removed together with a manifest: its blobs and, for an index, its images. A client may push a manifest that refers to
 * them after it was told that they exist.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import { collect } from '../../protocol/runtime/chunks.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { entryOf } from './entry.js'
import { MANIFEST_LIMIT, type ParsedManifest, parseAcceptedManifest } from './manifest.js'
import { blobPath, manifestPath } from './name.js'

/** The steps that restore the contents of a manifest together with the manifest itself. */
export async function restoredWith(repository: Repository, file: FileRecord): Promise<Step[]> {
  const { package: name, version, path } = file
  if (!repository.target || path !== manifestPath(name, version)) return []
  const returning = new RestoredContent(repository, repository.target, name)
  await returning.addNeeds(await returning.read(file))
  return returning.steps
}

/** Collects the steps that restore removed blobs and manifests of one image: each once, and dependencies first. */
export class RestoredContent {
  readonly #repository: Pick<Repository, 'open'>
  readonly #target: PublishTarget
  readonly #name: string
  /** The keys are digests. */
  readonly #steps = new Map<string, Step>()

  constructor(repository: Pick<Repository, 'open'>, target: PublishTarget, name: string) {
    this.#repository = repository
    this.#target = target
    this.#name = name
  }

  get steps(): Step[] {
    return [...this.#steps.values()]
  }

  /** Returns the removed blob, or undefined when no such blob was removed recently. */
  async addBlob(digest: string): Promise<FileRecord | undefined> {
    const blob = await this.#target.restorable(blobPath(this.#name, digest))
    if (blob) this.#steps.set(digest, { kind: 'restore', package: blob.package, version: blob.version })
    return blob
  }

  /**
   * Returns false when no such manifest was removed recently. The manifest is published again instead of restored, so that tags which named
   * it before do not return.
   */
  async addManifest(digest: string): Promise<boolean> {
    if (this.#steps.has(digest)) return true
    const removed = await this.#target.restorable(manifestPath(this.#name, digest))
    if (!removed) return false
    const { path, digest: sha256, size, root, hashes } = removed
    const document = await this.read(removed)
    await this.addNeeds(document)
    const manifest = {
      package: this.#name,
      version: digest,
      files: [{ path, digest: sha256, size, root, hashes }],
      meta: entryOf(document, size),
      publishedAt: this.#target.now(),
    }
    this.#steps.set(digest, { kind: 'publish', manifest })
    return true
  }

  /** Adds all removed blobs and manifests that a manifest refers to. */
  async addNeeds({ blobs, foreign, manifests }: ParsedManifest): Promise<void> {
    for (const { digest } of [...blobs, ...foreign]) await this.addBlob(digest)
    // Build caches list layers in the place of manifests.
    for (const { digest } of manifests) if (!(await this.addManifest(digest))) await this.addBlob(digest)
  }

  async read(file: FileRecord): Promise<ParsedManifest> {
    return parseAcceptedManifest(await collect((await this.#repository.open(file)).read(), MANIFEST_LIMIT))
  }
}
