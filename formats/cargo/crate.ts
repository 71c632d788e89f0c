/**
 * Inspects a .crate file while it streams into the store. All files must be in the folder {name}-{version}. Links are refused: cargo never
 * packs any, and they have been used to attack those who unpack a crate. The Cargo.toml must agree with the published metadata. Any
 * violation aborts the transfer, so that nothing is stored.
 */

import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ReadingClient } from '../../protocol/runtime/reading/reader.js'
import { watchTgz } from '../archive/gunzip.js'
import type { TarFile } from '../archive/tar.js'
import { quoted } from '../text/quoted.js'
import { MANIFEST_BYTES, readCargoToml } from './crate.reader.js'
import type { CargoManifest } from './manifest.js'

export class CrateReader {
  readonly #name: string
  readonly #version: string
  readonly #folder: string
  #seenManifests = 0
  #bytes: Buffer | undefined
  #manifest: CargoManifest | undefined

  constructor(name: string, version: string) {
    this.#name = name
    this.#version = version
    this.#folder = `${name}-${version}/`
  }

  /** Yields the same bytes. The stream only ends normally when the crate is complete and valid. Throws `invalid`. */
  async *watch(body: AsyncIterable<Uint8Array>, client: ReadingClient): AsyncGenerator<Uint8Array, void, undefined> {
    yield* watchTgz(body, {
      file: (file) => this.#file(file),
      content: (_, bytes) => {
        this.#bytes = bytes
      },
      link: (path) => {
        throw invalid(`holds a link, ${quoted(path)}`)
      },
    })
    this.#manifest = await this.#conclude(client)
  }

  /** Available after `watch` has finished. */
  get manifest(): CargoManifest {
    if (!this.#manifest) throw new Error('the crate was not read to its end')
    return this.#manifest
  }

  #file({ path, size }: TarFile): number | undefined {
    if (!path.startsWith(this.#folder)) throw invalid(`holds a file outside of ${this.#folder}: ${quoted(path)}`)
    const name = normalPath(path.slice(this.#folder.length))
    if (name.toLowerCase() !== 'cargo.toml') return undefined
    // Which of two Cargo.toml files wins, or of two that differ only in case, would depend on the program that unpacks the crate.
    if (++this.#seenManifests > 1) throw invalid('has more than one Cargo.toml')
    if (path !== `${this.#folder}Cargo.toml`) return undefined
    if (size > MANIFEST_BYTES) throw invalid(`has a Cargo.toml that is too large: more than ${MANIFEST_BYTES} bytes`)
    return size
  }

  async #conclude(client: ReadingClient): Promise<CargoManifest> {
    if (!this.#bytes) throw invalid(`has no ${this.#folder}Cargo.toml`)
    const manifest = await readCargoToml(this.#bytes, undefined, client)
    if (manifest.name !== this.#name) throw mismatch('name', manifest.name, this.#name)
    if (manifest.version !== this.#version) throw mismatch('version', manifest.version, this.#version)
    return manifest
  }
}

function normalPath(path: string): string {
  return path
    .split('/')
    .filter((step) => step !== '' && step !== '.')
    .join('/')
}

function mismatch(field: string, inside: string, published: string): RegistryError {
  return new RegistryError(
    'invalid',
    `The crate contradicts itself: ${field} is ${quoted(inside)} in its Cargo.toml and ${JSON.stringify(published)} in what was published with it`,
    { code: 'manifest_mismatch' },
  )
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The crate ${how}`, { code: 'invalid_crate' })
}
