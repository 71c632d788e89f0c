/** Makes the metadata that `cargo publish` would send from the Cargo.toml and Cargo.lock of a crate, behind the door (protocol/runtime/reading). */
import { reader } from '../../protocol/runtime/reading/reader.js'
import { type JsonObject, stringsIn } from '../text/json.js'
import { parseToml, type TomlTable, type TomlValue, tableAt, tablesAt, textAt } from '../text/toml.js'

export const DOCUMENT_BYTES = 16 * 1024 * 1024

interface PackedCrateOptions {
  /** The input is Cargo.toml, which has this many bytes, followed by Cargo.lock. */
  length: number
  /** The index of the repository that the crate is published to. */
  own: string
  /** Fields of the metadata that count before those from the crate. */
  known: JsonObject
}

export const readPackedCrate = reader({
  module: new URL('./packed-crate.reader.js', import.meta.url),
  what: "The crate's description",
  mostBytes: 2 * DOCUMENT_BYTES,
  inPlaceBytes: 128 * 1024,
  read(bytes: Buffer, { length, own, known }: PackedCrateOptions) {
    const manifest = parseToml(bytes.toString('utf8', 0, length), "The crate's Cargo.toml")
    const locked = parseToml(bytes.toString('utf8', length), "The crate's Cargo.lock")
    const metadata = { ...metadataOf(manifest, registriesOf(locked), own), ...known }
    const publishes = { package: String(metadata.name), version: String(metadata.vers) }
    return { document: Buffer.from(JSON.stringify(metadata)), publishes }
  },
})

/** The index of the registry that each locked crate comes from. */
function registriesOf(locked: TomlTable): ReadonlyMap<string, string> {
  return new Map(
    tablesAt(locked, 'package').flatMap((entry): [string, string][] => {
      const [name, source] = [textAt(entry, 'name'), textAt(entry, 'source')]
      const isRegistry = source !== undefined && /^(?:registry|sparse)\+/.test(source)
      return name === undefined || !isRegistry ? [] : [[name, source.replace(/^registry\+/, '')]]
    }),
  )
}

/** `own`: the index of the repository that the crate is published to. */
function metadataOf(manifest: TomlTable, registries: ReadonlyMap<string, string>, own: string): JsonObject {
  const about = tableAt(manifest, 'package')
  const text = (key: string) => textAt(about, key) ?? null
  const dependencies = [
    ...dependenciesIn(manifest, null),
    ...[...tableAt(manifest, 'target')].flatMap(([target, table]) =>
      table instanceof Map ? dependenciesIn(table, target) : [],
    ),
  ]
  const registryOf = (name: string, table: TomlTable) => {
    const index = textAt(table, 'registry-index') ?? registries.get(name) ?? own
    return index === own ? null : index
  }
  return {
    name: text('name'),
    vers: text('version'),
    deps: dependencies.map(({ alias, table, kind, target }) => {
      const name = textAt(table, 'package') ?? alias
      return {
        name,
        ...(name === alias ? {} : { explicit_name_in_toml: alias }),
        version_req: requirement(textAt(table, 'version')),
        features: textsAt(table, 'features'),
        optional: table.get('optional') === true,
        default_features: (table.get('default-features') ?? table.get('default_features')) !== false,
        target,
        kind,
        registry: registryOf(name, table),
      }
    }),
    features: Object.fromEntries([...tableAt(manifest, 'features')].map(([name, values]) => [name, stringsIn(values)])),
    authors: textsAt(about, 'authors'),
    keywords: textsAt(about, 'keywords'),
    categories: textsAt(about, 'categories'),
    description: text('description'),
    license: text('license'),
    documentation: text('documentation'),
    homepage: text('homepage'),
    repository: text('repository'),
    links: text('links'),
    rust_version: text('rust-version'),
  }
}

interface ListedDependency {
  /** The name in the code of the crate. */
  alias: string
  table: TomlTable
  kind: string
  target: string | null
}

const KINDS = { dependencies: 'normal', 'dev-dependencies': 'dev', 'build-dependencies': 'build' }

function dependenciesIn(within: TomlTable, target: string | null): ListedDependency[] {
  return Object.entries(KINDS).flatMap(([key, kind]) =>
    [...tableAt(within, key)].map(([alias, value]) => {
      const table = value instanceof Map ? value : new Map<string, TomlValue>([['version', value]])
      return { alias, table, kind, target }
    }),
  )
}

/** Cargo sends "^1.0" for "1.0". */
function requirement(written = '*'): string {
  return written
    .split(',')
    .map((part) => (/^\s*\d[^*]*$/.test(part) ? `^${part.trim()}` : part.trim()))
    .join(', ')
}

function textsAt(table: TomlTable, key: string): string[] {
  return stringsIn(table.get(key))
}
