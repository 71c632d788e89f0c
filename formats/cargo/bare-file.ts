/**
 * Publishes a .crate file made by `cargo package`, with the metadata that `cargo publish` would send. Cargo takes it from Cargo.toml. Only
 * the address of cargo's default registry is not there; it is in the Cargo.lock that cargo packs since version 1.84.
 */
import { RegistryError } from '../../protocol/errors.js'
import type { BareFile, BareFileSupport, ClientRequest } from '../../protocol/format/bare-file.js'
import { watchTgz } from '../archive/gunzip.js'
import type { JsonObject } from '../text/json.js'
import { stringsIn } from '../text/json.js'
import { parseToml, type TomlTable, type TomlValue, tableAt, tablesAt, textAt } from '../text/toml.js'

export const bareFiles: BareFileSupport = {
  endings: ['.crate'],
  requests: (file) => publishCrate(file, {}),
}

/** `known`: fields of the metadata that count before those from the crate. */
export async function* publishCrate(file: BareFile, known: JsonObject): AsyncGenerator<ClientRequest, void, undefined> {
  const { manifest, locked } = await readDocuments(file)
  const metadata = { ...metadataOf(manifest, registriesOf(locked), `sparse+${file.base}/`), ...known }
  const document = Buffer.from(JSON.stringify(metadata))
  const { bytes, signal } = file
  yield {
    method: 'PUT',
    path: '/api/v1/crates/new',
    body: framed(document, bytes.size, bytes.read(undefined, signal)),
    length: document.length + bytes.size + 8,
    publishes: { package: String(metadata.name), version: String(metadata.vers) },
  }
}

const DOCUMENT_BYTES = 16 * 1024 * 1024

async function readDocuments({ bytes, signal }: BareFile): Promise<{ manifest: TomlTable; locked: TomlTable }> {
  const found = new Map<string, Buffer>()
  const documentIn = (path: string) => /^[^/]+\/(Cargo\.(?:toml|lock))$/.exec(path)?.[1]
  const read = watchTgz(bytes.read(undefined, signal), {
    file: ({ path }) => (documentIn(path) === undefined ? undefined : DOCUMENT_BYTES),
    content: ({ path }, content) => void found.set(documentIn(path) ?? '', content),
  })
  for await (const _ of read);
  const manifest = found.get('Cargo.toml')
  if (!manifest)
    throw new RegistryError('invalid', 'The crate has no Cargo.toml in its folder', { code: 'invalid_crate' })
  const table = (content: Buffer | undefined, name: string) =>
    parseToml(content?.toString('utf8') ?? '', `The crate's ${name}`)
  return { manifest: table(manifest, 'Cargo.toml'), locked: table(found.get('Cargo.lock'), 'Cargo.lock') }
}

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
        ...{ target, kind, registry: registryOf(name, table) },
      }
    }),
    features: Object.fromEntries([...tableAt(manifest, 'features')].map(([name, values]) => [name, stringsIn(values)])),
    ...{ authors: textsAt(about, 'authors'), keywords: textsAt(about, 'keywords') },
    ...{ categories: textsAt(about, 'categories'), description: text('description'), license: text('license') },
    ...{ documentation: text('documentation'), homepage: text('homepage'), repository: text('repository') },
    ...{ links: text('links'), rust_version: text('rust-version') },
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

async function* framed(
  document: Buffer,
  size: number,
  crate: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield Buffer.concat([lengthOf(document.length), document, lengthOf(size)])
  yield* crate
}

function lengthOf(bytes: number): Buffer {
  const length = Buffer.alloc(4)
  length.writeUInt32LE(bytes)
  return length
}
