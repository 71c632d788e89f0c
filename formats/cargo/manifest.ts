/**
 * The fields of a crate's own Cargo.toml. Cargo normalises the file to plain tables when it packs a crate, so no other notation is
 * supported.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { parseToml, tableAt, textAt } from '../text/toml.js'

export interface CargoManifest {
  name: string
  version: string
  links?: string
  rustVersion?: string
  licence?: string
}

/** Throws `invalid`. */
export function parseManifest(bytes: Uint8Array): CargoManifest {
  const found = tableAt(parseToml(decode(bytes), "The crate's Cargo.toml"), 'package')
  const [name, version, links, rustVersion, licence] = WANTED.map((key) => textAt(found, key))
  if (name === undefined || version === undefined) throw invalid('has no name and version under [package]')
  return {
    name,
    version,
    ...(links === undefined ? {} : { links }),
    ...(rustVersion === undefined ? {} : { rustVersion }),
    ...(licence === undefined ? {} : { licence }),
  }
}

const WANTED = ['name', 'version', 'links', 'rust-version', 'license']
const UTF8 = new TextDecoder('utf-8', { fatal: true })

function decode(bytes: Uint8Array): string {
  try {
    return UTF8.decode(bytes)
  } catch (cause) {
    throw new RegistryError('invalid', "The crate's Cargo.toml is not UTF-8", { cause, code: 'invalid_crate' })
  }
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The crate's Cargo.toml ${how}`, { code: 'invalid_crate' })
}
