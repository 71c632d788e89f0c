/**
 * The folder that `cairn export` wrote. Nothing is listed before the signature and every file have been verified. Its versions are
 * published as their records say, so the formats do not read their files again. Files that come as patches are verified when a round
 * rebuilds them, before it publishes anything.
 */

import { createHash } from 'node:crypto'
import { basename, dirname } from 'node:path'
import type { TreeFile } from '../../../protocol/format/imported-folder.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import {
  BY_DIGEST,
  type ExportedRecord,
  type ExportedRepository,
  type ExportHead,
  MANIFEST_NAME,
  type PlacedFile,
  placesOf,
  UNFINISHED,
} from '../../../protocol/stores/export/manifest.js'
import type { RebuildStore, Source, SourceFolder, SourceItem, SourceKind, SourceRepository } from '../source.js'
import { needsBase, rebuildFiles } from './bundle/rebuilt-files.js'
import { SignedManifest } from './bundle/signed-manifest.js'
import { Tree } from './folder/tree.js'

/** Exports whose files were verified. Each file is compared with its digest again when it is copied, so a plan and its round share one pass. */
const verified = lru<true>(100, 3_600_000)

export const bundle: SourceKind = {
  name: 'export',
  title: 'Export of Cairn',
  async detect(place) {
    if (place.type !== 'folder') return undefined
    const root = basename(place.path) === MANIFEST_NAME ? dirname(place.path) : place.path
    const tree = new Tree(root, place.signal)
    const isOne = (await tree.file(MANIFEST_NAME)) ?? (await tree.file(`${UNFINISHED}/${MANIFEST_NAME}`))
    return isOne && new BundleSource(tree, place)
  },
}

class BundleSource implements Source {
  readonly #tree: Tree
  readonly #place: SourceFolder
  /** The rebuilt files of each repository, by digest. */
  readonly #rebuilt = new Map<string, ReadonlyMap<string, Bytes>>()
  #manifest: Promise<SignedManifest> | undefined

  constructor(tree: Tree, place: SourceFolder) {
    this.#tree = tree
    this.#place = place
  }

  async repositories(): Promise<SourceRepository[]> {
    const { head, removals } = await this.#verified()
    return head.repositories.map((one) => {
      const removed = removals.get(one.key)
      return {
        name: one.key,
        type: one.repo_type,
        format: one.format,
        settings: {
          description: one.description,
          public: one.is_public,
          redeploy: one.allow_redeploy,
          format: one.settings,
          upstream: one.upstream_url ?? undefined,
          members: one.members,
          publishTo: one.publish_to,
          mergesUpstreams: one.merge_remote_members ?? false,
        },
        losses: removed
          ? [`Versions that were removed there, and are removed here if they were imported: ${removed}`]
          : [],
        series: seriesOf(head, one, this.#place.options.gaps === 'allow'),
      }
    })
  }

  async *items({ name }: SourceRepository): AsyncIterable<SourceItem> {
    let turn = 0
    for await (const line of (await this.#verified()).linesOf(name))
      if (line.kind !== 'document') yield itemOf(line, turn++)
  }

  /** An item of `items` stands for all files of its version, and has no bytes of its own. */
  async *read({ name }: SourceRepository, { path, location, digests }: SourceItem): AsyncIterable<Uint8Array> {
    const sha256 = digests?.sha256
    if (sha256 === undefined) return
    const bytes =
      this.#rebuilt.get(name)?.get(sha256) ??
      this.#tree.bytes(await this.#find(name, { path, place: location, sha256 }))
    // With a range, a rebuilt blob is written again, which renews its protection from the garbage collector.
    yield* bytes.read({ start: 0, end: bytes.size })
  }

  async rebuild({ name }: SourceRepository, store: RebuildStore): Promise<ReadonlyMap<string, string>> {
    const manifest = await this.#verified()
    if (!manifest.head.deltas) return new Map()
    const { byDigest, heldBack } = await rebuildFiles({
      tree: this.#tree,
      manifest,
      repository: name,
      store,
      whole: async (file) => this.#tree.bytes(await this.#find(name, file)),
      signal: this.#place.signal,
    })
    this.#rebuilt.set(name, byDigest)
    return heldBack
  }

  #verified(): Promise<SignedManifest> {
    this.#manifest ??= this.#verify()
    return this.#manifest
  }

  async #verify(): Promise<SignedManifest> {
    const manifest = await SignedManifest.read(this.#tree, this.#place.options.trust)
    const key = `${this.#place.path} ${manifest.signature}`
    // A whole file may have been added in the place of a patch.
    if (verified.has(key) && !(manifest.head.deltas && (await this.#tree.list(`${BY_DIGEST}/`)).files.length > 0))
      return manifest
    for (const { key: repository } of manifest.head.repositories)
      for await (const line of manifest.linesOf(repository)) {
        if (line.kind === 'document') await this.#check(repository, { path: line.place, sha256: sha256(line.text) })
        for (const file of line.kind === 'version' ? line.files : [])
          if (!(await needsBase(this.#tree, file))) await this.#check(repository, file)
      }
    verified.set(key, true)
    return manifest
  }

  async #check(repository: string, file: PlacedFile): Promise<void> {
    const { path: place } = await this.#find(repository, file)
    const hash = createHash('sha256')
    for await (const chunk of this.#tree.read(place)) hash.update(chunk)
    if (hash.digest('hex') !== file.sha256) throw damaged(`${place} has other bytes than were signed`)
  }

  /** The usual place may belong to a file whose name differs only in case, so a file under its digest comes first. */
  async #find(repository: string, file: PlacedFile): Promise<TreeFile> {
    for (const place of placesOf(repository, file).reverse()) {
      const found = await this.#tree.file(place)
      if (found) return found
    }
    const hint = 'base' in file && file.base ? ', and has no patch. Copy the hidden folder .cairn too' : ''
    throw damaged(`${repository}/${file.place ?? file.path} is missing${hint}`)
  }
}

function itemOf(record: ExportedRecord, turn: number): SourceItem {
  const version = record.kind === 'package' ? '' : record.version
  const files = record.kind === 'version' ? record.files : []
  return {
    path: files[0]?.path ?? (version === '' ? record.package : `${record.package}@${version}`),
    fields: { kind: record.kind, package: record.package, version },
    size: files.reduce((sum, { size }) => sum + size, 0),
    exported: { record, turn },
  }
}

/** An export since a moment belongs to no series. */
function seriesOf(head: ExportHead, repository: ExportedRepository, allowsGaps: boolean): SourceRepository['series'] {
  const { fleet, epoch, number, at, since, packages } = head
  if (repository.repo_type !== 'local' || (since && since.number === undefined)) return undefined
  const name = sha256(JSON.stringify([fleet, epoch, repository.key, repository.created_at, packages]))
  const follows = since?.number !== undefined && repository.created_at <= since.at && !allowsGaps
  return { name, number, at, follows: follows ? { number: since.number ?? 0, at: since.at } : undefined }
}

function damaged(sentence: string): RegistryError {
  return new RegistryError('corrupt', `The export is refused: ${sentence}`, { code: 'export_invalid' })
}
