/** Request bodies that may have to be read twice, in files that live as long as the request. */
import { randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { KeptBody } from '../../protocol/registry/serving/forwarding.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { refusalIn } from '../disk/disk-refusal.js'

export class TemporaryBodies {
  readonly #folder: string
  readonly #limit: number

  /** `limit`: maximum size of a body in bytes. */
  constructor(folder: string, limit: number) {
    this.#folder = folder
    this.#limit = limit
  }

  /** Removes files that a crash left behind. */
  async start(): Promise<void> {
    await rm(this.#folder, { recursive: true, force: true })
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
  }

  async keep(body: AsyncIterable<Uint8Array>): Promise<KeptBody> {
    const path = join(this.#folder, randomUUID())
    const drop = () => rm(path, { force: true })
    try {
      await writeFile(path, this.#limited(body), { mode: 0o600 })
    } catch (error) {
      await drop()
      throw refusalIn(error)
    }
    return { read: () => createReadStream(path), drop }
  }

  async *#limited(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    let size = 0
    for await (const chunk of body) {
      size += chunk.length
      if (size > this.#limit) throw new RegistryError('too_large', `Bodies here have at most ${this.#limit} bytes`)
      yield chunk
    }
  }
}
