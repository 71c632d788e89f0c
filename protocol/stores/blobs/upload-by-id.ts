/** An upload that a content store keeps under an id. It only remembers how far the upload is. */

import type { HashName, StoredBlob } from '../../contract/records/files.js'
import type { Upload, WriteOptions } from './store.js'

export interface UploadsById {
  /** Returns the new size of the upload. */
  append(id: string, body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<number>
  commit(id: string, hashes: readonly HashName[]): Promise<StoredBlob>
  abort(id: string): Promise<void>
}

export class UploadById implements Upload {
  readonly id: string
  readonly #uploads: UploadsById
  #offset: number

  constructor(uploads: UploadsById, id: string, offset: number) {
    this.#uploads = uploads
    this.id = id
    this.#offset = offset
  }

  get offset(): number {
    return this.#offset
  }

  async append(body: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<number> {
    this.#offset = await this.#uploads.append(this.id, body, options)
    return this.#offset
  }

  async commit(options: { hashes?: readonly HashName[] }): Promise<StoredBlob> {
    return this.#uploads.commit(this.id, options.hashes ?? [])
  }

  async abort(): Promise<void> {
    await this.#uploads.abort(this.id)
  }
}
