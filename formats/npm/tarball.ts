/**
 * Inspects an npm tarball while it streams into the store. A broken, dangerous or ambiguous archive aborts the transfer, so that nothing is
 * stored.
 */

import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ReadingClient } from '../../protocol/runtime/reading/reader.js'
import { watchTgz } from '../archive/gunzip.js'
import type { TarFile } from '../archive/tar.js'
import type { JsonObject } from '../text/json.js'
import { MANIFEST_BYTES, readPackageJson } from './manifest.reader.js'

export interface Inspected {
  /** The package.json in the tarball. */
  manifest: JsonObject
  readme: { filename: string; text: string } | undefined
  hasShrinkwrap: boolean
  hasBindingGyp: boolean
  fileCount: number
  unpackedSize: number
}

const README_BYTES = 64 * 1024
const README = /^readme(?:\.[a-z]{1,10})?$/i

export class Inspection {
  #manifest: Buffer | undefined
  #readme: { filename: string; bytes: Buffer } | undefined
  #seenManifests = 0
  #hasShrinkwrap = false
  #hasBindingGyp = false
  #fileCount = 0
  #unpackedSize = 0
  #result: Inspected | undefined
  readonly #waive: ((reason: string) => void) | undefined

  /** `waive`: for imports, which take tarballs with several package.json files. The last one counts, as it does for npm. */
  constructor(waive?: (reason: string) => void) {
    this.#waive = waive
  }

  /** Yields the same bytes. The stream only ends normally when the tarball is complete and valid. Throws `invalid`. */
  async *watch(body: AsyncIterable<Uint8Array>, client: ReadingClient): AsyncGenerator<Uint8Array, void, undefined> {
    yield* watchTgz(body, {
      file: (file) => this.#file(file),
      content: (file, bytes) => this.#content(file, bytes),
      link: (path) => this.#link(path),
    })
    this.#result = await this.#conclude(client)
  }

  /** Available after `watch` has finished. */
  get result(): Inspected {
    if (!this.#result) throw new Error('the tarball was not read to its end')
    return this.#result
  }

  async #conclude(client: ReadingClient): Promise<Inspected> {
    if (!this.#manifest) throw invalid('The tarball has no package.json in its top folder')
    return {
      manifest: await readPackageJson(this.#manifest, undefined, client),
      readme: this.#readme && { filename: this.#readme.filename, text: this.#readme.bytes.toString('utf8') },
      hasShrinkwrap: this.#hasShrinkwrap,
      hasBindingGyp: this.#hasBindingGyp,
      fileCount: this.#fileCount,
      unpackedSize: this.#unpackedSize,
    }
  }

  /** Clients drop the first folder of each path, whatever its name is. */
  #file(file: TarFile): number | undefined {
    this.#fileCount++
    this.#unpackedSize += file.size
    const name = topName(file.path)
    if (isManifestName(name)) {
      this.#countManifest()
      if (name !== 'package.json') return undefined
      if (file.size > MANIFEST_BYTES) throw invalid("The tarball's package.json is too large")
      return file.size
    }
    if (name === 'npm-shrinkwrap.json') this.#hasShrinkwrap = true
    if (name === 'binding.gyp') this.#hasBindingGyp = true
    return README.test(name) && !this.#readme ? README_BYTES : undefined
  }

  #content(file: TarFile, bytes: Buffer): void {
    const name = topName(file.path)
    if (name === 'package.json') this.#manifest = bytes
    else this.#readme = { filename: name, bytes }
  }

  /** Clients skip links. A link in the place of package.json would hide the file from some clients and not from others. */
  #link(path: string): void {
    if (isManifestName(topName(path))) this.#countManifest()
  }

  /** Which of two package.json files wins, or of two that differ only in case, would depend on the program that unpacks the tarball. */
  #countManifest(): void {
    if (++this.#seenManifests === 1) return
    const reason = 'The tarball has more than one package.json'
    if (!this.#waive) throw invalid(reason)
    this.#waive(reason)
  }
}

function topName(path: string): string {
  const slash = path.indexOf('/')
  return slash < 0 ? '' : path.slice(slash + 1)
}

function isManifestName(name: string): boolean {
  return (
    name
      .toLowerCase()
      .split('/')
      .filter((step) => step !== '' && step !== '.')
      .join('/') === 'package.json'
  )
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_tarball' })
}
