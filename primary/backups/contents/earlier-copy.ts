/**
 * Reads the single, unencrypted copy that earlier releases wrote into a folder.
 *
 *     backup.json             manifest
 *     records/blobs/ab/ab12…  tables (gzip), keys, and the list of blobs: a line for each, with its digest and size
 *     store/blobs/ab/ab12…    blobs
 */
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { z } from 'zod'
import { parseNote } from '../../../protocol/contract/log/checkpoint.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { textOf, type VaultFiles } from '../place/files.js'
import type { KeyFiles } from '../rescue/key-files.js'
import { verified } from '../streams.js'
import type { BackupContents, RecordedBlob } from './backup-contents.js'
import { digestShape, migrationsShape, readChecked, type VaultManifest, type VaultTable } from './manifest.js'

export const COPY = 'backup.json'
const contents = z.object({ digest: digestShape })
const shape = z.object({
  layout: z.literal(1),
  cairn: z.string(),
  fleet: z.string(),
  at: z.iso.datetime(),
  changes: z.int().nonnegative(),
  /** Note of the newest checkpoint. */
  checkpoint: z.string(),
  migrations: migrationsShape,
  tables: z.array(z.object({ name: z.string(), columns: z.array(z.string()), contents })),
  keys: z.array(z.object({ name: z.string(), contents })).nullable(),
  blobs: z.object({ count: z.int(), bytes: z.int(), list: contents }).nullable(),
})

export class EarlierCopy implements BackupContents {
  readonly manifest: VaultManifest
  readonly #files: VaultFiles
  readonly #copy: z.infer<typeof shape>

  private constructor(files: VaultFiles, copy: z.infer<typeof shape>) {
    this.#files = files
    this.#copy = copy
    const { cairn, fleet, at, changes: number, checkpoint, migrations, tables, keys, blobs } = copy
    this.manifest = {
      layout: 2,
      cairn,
      fleet,
      key: '',
      at,
      fullAt: at,
      reason: 'request',
      migrations,
      number,
      leaf: '',
      without: [...(keys ? [] : (['keys'] as const)), ...(blobs ? [] : (['blobs'] as const))],
      epoch: parseNote(checkpoint)?.epoch ?? 1,
      reached: { checkpoint: { epoch: 0, number: 0 }, audit: 0 },
      tables: tables.map(({ contents: { digest }, ...table }) => ({ ...table, chunks: [digest] })),
      keys: '' as Digest,
      blobs: { count: blobs?.count ?? 0, bytes: blobs?.bytes ?? 0, lists: [] },
    }
  }

  /** Throws `missing`, `corrupt`, `invalid`. */
  static async open(files: VaultFiles): Promise<EarlierCopy> {
    return new EarlierCopy(files, readChecked(await textOf(files, COPY), shape, COPY))
  }

  async *rows({ chunks }: VaultTable): AsyncGenerator<Buffer, void, undefined> {
    for (const digest of chunks) {
      const packed = this.#read('records', digest)
      // Copies each chunk, because it is valid only until the next one is requested.
      const copied = async function* () {
        for await (const chunk of packed) yield Buffer.from(chunk)
      }
      yield* pipeline(copied(), createGunzip(), () => undefined) as AsyncIterable<Buffer>
    }
  }

  blob({ digest }: RecordedBlob): AsyncGenerator<Uint8Array, void, undefined> {
    return this.#read('store', digest)
  }

  async keys(): Promise<KeyFiles> {
    const files: KeyFiles = {}
    for (const { name, contents: one } of this.#copy.keys ?? [])
      files[name] = (await collect(this.#read('records', one.digest))).toString('base64')
    return files
  }

  async *files(): AsyncGenerator<[string, () => Promise<void>], void, undefined> {
    const { tables, keys, blobs } = this.#copy
    const file = (folder: string, digest: Digest): [string, () => Promise<void>] => [
      pathOf(folder, digest),
      async () => {
        for await (const _ of this.#read(folder, digest));
      },
    ]
    for (const { contents: one } of [...tables, ...(keys ?? [])]) yield file('records', one.digest)
    if (!blobs) return
    let rest = ''
    for await (const chunk of this.#read('records', blobs.list.digest)) {
      const lines = (rest + Buffer.from(chunk).toString('latin1')).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) yield file('store', line.slice(0, 64) as Digest)
    }
  }

  #read(folder: string, digest: Digest): AsyncGenerator<Uint8Array, void, undefined> {
    const path = pathOf(folder, digest)
    return verified(this.#files.read(path), digest, `${path} in the backup`)
  }
}

export function copiedBlob(digest: Digest): string {
  return pathOf('store', digest)
}

function pathOf(folder: string, digest: Digest): string {
  return `${folder}/blobs/${digest.slice(0, 2)}/${digest}`
}
