/**
 * Fills the folder of an export. Each file is verified before it gets its name, no file is ever replaced, and the manifest gets its name
 * last. So a folder with a manifest is complete, and an interrupted export continues with the files that it lacks.
 */
import { createHash } from 'node:crypto'
import { createReadStream, existsSync, mkdirSync, renameSync } from 'node:fs'
import { copyFile, link, lstat, mkdir, readdir, rename, rm, rmdir, utimes, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import {
  type ExportedFile,
  MANIFEST_NAME,
  PATCHES,
  patchPlace,
  placesOf,
  UNFINISHED,
} from '../../protocol/stores/export/manifest.js'
import type { Client } from '../client.js'
import { isFileName } from '../platform/file-names.js'
import { restPath } from '../rest-path.js'
import { getFile } from './get.js'

/** A file of this size is downloaded once, however many paths it has. */
const SHARED_BYTES = 1024 * 1024
/** How file systems refuse a name. */
const NO_SUCH_NAME = ['EEXIST', 'ENOTDIR', 'EISDIR', 'ENAMETOOLONG', 'EINVAL', 'EILSEQ', 'ENOENT']
/** Each patch needs a thread, and room for its file and its base. */
const PATCHES_AT_ONCE = 2

/** The numbers of files that travel as patches or not at all, and the bytes that this saves. */
export interface ExportSavings {
  patched: number
  omitted: number
  bytes: number
}

export class ExportFolder {
  readonly saved: ExportSavings = { patched: 0, omitted: 0, bytes: 0 }
  /** Where the manifest lies until the export is complete. */
  readonly manifest: string
  readonly #root: string
  readonly #client: Client
  /** Places of large files, by digest. */
  readonly #shared = new Map<string, string>()
  /** The newest task for each digest that is being worked on. */
  readonly #busy = new Map<string, Promise<unknown>>()
  readonly #patching = new ParallelQueue(PATCHES_AT_ONCE)
  /** Places of the patches that the manifest needs. */
  readonly #patches = new Set<string>()

  private constructor(root: string, client: Client) {
    this.#root = root
    this.#client = client
    this.manifest = join(root, UNFINISHED, MANIFEST_NAME)
  }

  /** Throws `conflict` unless the folder is new, empty, or has an interrupted export. */
  static async open(root: string, client: Client): Promise<ExportFolder> {
    await mkdir(root, { recursive: true })
    const names = (await readdir(root)).filter((name) => name !== 'lost+found')
    if (names.includes(MANIFEST_NAME))
      throw new RegistryError('conflict', `${root} has a complete export; name a new folder, and this one as --since`)
    if (names.length > 0 && !names.includes('.cairn'))
      throw new RegistryError('conflict', `${root} is not empty; name a new folder`)
    await mkdir(join(root, UNFINISHED), { recursive: true })
    return new ExportFolder(root, client)
  }

  /** `publishedAt` becomes the file's time. */
  async addFile(repository: string, file: ExportedFile, publishedAt: Date): Promise<void> {
    const turn = () => this.#add(repository, file, publishedAt)
    const task = (this.#busy.get(file.sha256) ?? Promise.resolve()).then(turn, turn)
    this.#busy.set(file.sha256, task)
    try {
      await task
    } finally {
      if (this.#busy.get(file.sha256) === task) this.#busy.delete(file.sha256)
    }
  }

  async addDocument(repository: string, place: string, text: string): Promise<void> {
    const file = { path: place, size: Buffer.byteLength(text), sha256: sha256(text), hashes: {} }
    if (await this.#find(repository, file)) return
    const staged = join(this.#root, UNFINISHED, file.sha256)
    await writeFile(staged, text)
    this.#settle(staged, repository, file)
  }

  async finish(): Promise<void> {
    // An interrupted attempt may have chosen other bases.
    for (const name of await readdir(join(this.#root, PATCHES)).catch(() => []))
      if (!this.#patches.has(`${PATCHES}/${name}`)) await rm(join(this.#root, PATCHES, name))
    await rename(this.manifest, join(this.#root, MANIFEST_NAME))
    await rm(join(this.#root, UNFINISHED), { recursive: true })
    // The folder stays if it has patches, or files under their digests.
    await rmdir(join(this.#root, dirname(UNFINISHED))).catch(() => undefined)
  }

  async #add(repository: string, file: ExportedFile, publishedAt: Date): Promise<void> {
    const place = (await this.#find(repository, file)) ?? (await this.#fetch(repository, file, publishedAt))
    if (place !== undefined && file.size >= SHARED_BYTES) this.#shared.set(file.sha256, place)
  }

  /** Returns the file's place, or undefined if the other side can rebuild the file. */
  async #fetch(repository: string, file: ExportedFile, publishedAt: Date): Promise<string | undefined> {
    if (await this.#countIfRebuildable(file)) return undefined
    const staged = join(this.#root, UNFINISHED, file.sha256)
    const twin = this.#shared.get(file.sha256)
    if (twin !== undefined) {
      await rm(staged, { force: true })
      await link(twin, staged).catch(() => copyFile(twin, staged))
      return this.#settle(staged, repository, file)
    }
    const download = async (): Promise<string | undefined> => {
      await this.#download(repository, file, staged)
      await this.#tryPatch(repository, file, staged)
      if (await this.#countIfRebuildable(file)) return rm(staged).then(() => undefined)
      await utimes(staged, publishedAt, publishedAt)
      return this.#settle(staged, repository, file)
    }
    return file.base ? this.#patching.run(download) : download()
  }

  /** Returns true, and counts the saving, if the file is identical to its base or the folder has its patch. */
  async #countIfRebuildable({ base, sha256, size }: ExportedFile): Promise<boolean> {
    if (!base) return false
    const place = patchPlace(base.sha256, sha256)
    const patch = await lstat(join(this.#root, place)).catch(() => undefined)
    if (!patch && base.sha256 !== sha256) return false
    this.#patches.add(place)
    this.saved[patch ? 'patched' : 'omitted']++
    this.saved.bytes += size - (patch?.size ?? 0)
    return true
  }

  /** Leaves no patch if the base cannot be downloaded or is no help. */
  async #tryPatch(repository: string, file: ExportedFile, whole: string): Promise<void> {
    if (!file.base) return
    const { writePatch } = await import('./export-patch.js')
    const [downloaded, patch] = [`${whole}.base`, `${whole}.patch`]
    const base = this.#shared.get(file.base.sha256) ?? downloaded
    try {
      if (base === downloaded) await this.#download(repository, file.base, base)
      if (!(await writePatch(file, { base, whole, patch }))) return
      await mkdir(join(this.#root, PATCHES), { recursive: true })
      await rename(patch, join(this.#root, patchPlace(file.base.sha256, file.sha256)))
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
    } finally {
      for (const path of [downloaded, patch]) await rm(path, { force: true })
    }
  }

  async #download(repository: string, file: Pick<ExportedFile, 'path' | 'sha256'>, staged: string): Promise<void> {
    const path = restPath('GET /repositories/{key}/download/{path*}', { key: repository, path: file.path })
    const { digest } = await getFile(this.#client, path, staged)
    if (digest !== file.sha256) throw new RegistryError('corrupt', 'The file has other bytes than the manifest says')
  }

  /** The place where an earlier attempt left the file. */
  async #find(repository: string, file: ExportedFile): Promise<string | undefined> {
    const [usual = ''] = placesOf(repository, file)
    const place = join(this.#root, usual)
    const found = await lstat(place).catch(() => undefined)
    if (!found?.isFile() || found.size !== file.size) return undefined
    const hash = createHash('sha256')
    for await (const chunk of createReadStream(place)) hash.update(chunk)
    return hash.digest('hex') === file.sha256 ? place : undefined
  }

  /** This is synchronous, so that two names that the file system takes for the same cannot both find their place free. */
  #settle(staged: string, repository: string, file: ExportedFile): string {
    const places = placesOf(repository, file)
      .filter((place) => place.split('/').every((name) => isFileName(name, process.platform)))
      .map((place) => join(this.#root, place))
    for (const [i, place] of places.entries()) {
      const isLast = i === places.length - 1
      try {
        mkdirSync(dirname(place), { recursive: true })
        if (!isLast && existsSync(place)) continue
        renameSync(staged, place)
        return place
      } catch (error) {
        if (isLast || !NO_SUCH_NAME.includes((error as NodeJS.ErrnoException).code ?? '')) throw error
      }
    }
    throw new Error('a file has no place')
  }
}
