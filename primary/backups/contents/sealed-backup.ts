/** Reads the encrypted files of one backup. Everybody can find damage; the contents need the key to which they are sealed. */

import type { Digest } from '../../../protocol/contract/records/files.js'
import { publicHalves, type RecoveryKey } from '../../../protocol/contract/recovery/key.js'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { KeyFiles } from '../rescue/key-files.js'
import { ahead, verified } from '../streams.js'
import { blobPath, keyName, rowsPath, type Vault, type VaultBackup } from '../vault.js'
import type { BackupContents, RecordedBlob } from './backup-contents.js'
import type { VaultTable } from './manifest.js'
import { PackedBlobs } from './packed-blobs.js'
import { decompressRows } from './row-compression.js'
import { checkSealedFile, contentsSize, openSealedFile } from './sealed-file.js'

type Chunks = AsyncGenerator<Uint8Array, void, undefined>

const ROWS_AT_ONCE = 4

/** `opener`: not needed to find damage. Throws `forbidden` if the backup is sealed to another key. */
export function openBackup(vault: Vault, backup: VaultBackup, opener: RecoveryKey | undefined): BackupContents {
  return backup.copy ?? new SealedBackup(vault, backup, opener)
}

export class SealedBackup implements BackupContents {
  readonly #vault: Vault
  readonly #backup: VaultBackup
  readonly #opener: RecoveryKey | undefined
  readonly #packed: PackedBlobs

  constructor(vault: Vault, backup: VaultBackup, opener: RecoveryKey | undefined) {
    if (opener && keyName(publicHalves(opener).sealing) !== backup.manifest.key)
      throw new RegistryError('forbidden', `The backup ${backup.id} is sealed to another recovery key`, {
        code: 'sealed_to_another',
      })
    this.#vault = vault
    this.#backup = backup
    this.#opener = opener
    this.#packed = new PackedBlobs(vault.files, backup.manifest.key)
  }

  /** In chunks of whole lines. */
  rows({ chunks }: VaultTable): AsyncGenerator<Buffer, void, undefined> {
    return ahead(chunks, ROWS_AT_ONCE, (digest) => this.#chunk(digest))
  }

  blob(blob: RecordedBlob): Chunks {
    const path = blobPath(this.#backup.manifest.key, blob.digest)
    return openSealedFile(this.#key, path, this.#sealed(path, blob), blob.size)
  }

  async keys(): Promise<KeyFiles> {
    return JSON.parse((await this.#chunk(this.#backup.manifest.keys)).toString('utf8')) as KeyFiles
  }

  async *files(): AsyncGenerator<[string, () => Promise<void>], void, undefined> {
    const { key, keys, tables, blobs } = this.#backup.manifest
    for (const rows of [keys, ...tables.flatMap(({ chunks }) => chunks)])
      yield [rowsPath(key, rows), () => this.#checkChunk(rows)]
    for (const list of blobs.lists)
      for (const blob of await this.#vault.list(list)) {
        const path = blobPath(key, blob.digest)
        const check = async () => {
          if (!this.#opener) await checkSealedFile(path, this.#sealed(path, blob), blob.size)
          else for await (const _ of verified(this.blob(blob), blob.digest));
        }
        yield [path, check]
      }
  }

  get #key() {
    if (this.#opener) return this.#opener.sealing
    throw new RegistryError('invalid', 'Backups are encrypted: name the recovery key with --recovery-key-file', {
      code: 'usage',
    })
  }

  async *#sealed(path: string, blob: RecordedBlob): Chunks {
    const packed = await this.#packed.find(blob)
    if (packed) yield packed.sealed
    else yield* this.#vault.files.read(path)
  }

  async #chunk(digest: Digest): Promise<Buffer> {
    const path = rowsPath(this.#backup.manifest.key, digest)
    const file = await collect(this.#vault.files.read(path))
    const packed = await collect(openSealedFile(this.#key, path, singleChunk(file), contentsSize(file.length)))
    return await decompressRows(packed)
  }

  async #checkChunk(digest: Digest): Promise<void> {
    if (this.#opener) return void (await this.#chunk(digest))
    const path = rowsPath(this.#backup.manifest.key, digest)
    const file = await collect(this.#vault.files.read(path))
    await checkSealedFile(path, singleChunk(file), contentsSize(file.length))
  }
}
