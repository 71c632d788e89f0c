/**
 * Keeps the digests of lost blobs in a file, so that a restart does not end the alarm. The file is only a hint: the next start looks at
 * each of these blobs again (lost-blobs.ts).
 */
import { readFile, rm, writeFile } from 'node:fs/promises'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { isDigest } from '../../../protocol/stores/blobs/layout.js'

const MOST_KEPT = 1000

export class LossFile {
  readonly #path: string
  #text = ''

  constructor(path: string) {
    this.#path = path
  }

  async read(): Promise<Digest[]> {
    this.#text = await readFile(this.#path, 'utf8').catch(() => '')
    return this.#text.split('\n', MOST_KEPT).filter(isDigest)
  }

  async write(lost: ReadonlySet<Digest>): Promise<void> {
    const text = [...lost].slice(0, MOST_KEPT).join('\n')
    if (text === this.#text) return
    await (text === '' ? rm(this.#path, { force: true }) : writeFile(this.#path, text))
    this.#text = text
  }
}
