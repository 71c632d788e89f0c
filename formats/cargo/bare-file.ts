/**
 * Publishes a .crate file made by `cargo package`, with the metadata that `cargo publish` would send. Cargo takes it from Cargo.toml. Only
 * the address of cargo's default registry is not there; it is in the Cargo.lock that cargo packs since version 1.84.
 */

import type { BareFile, BareFileSupport, ClientRequest } from '../../protocol/format/bare-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { watchTgz } from '../archive/gunzip.js'
import type { JsonObject } from '../text/json.js'
import { DOCUMENT_BYTES, readPackedCrate } from './packed-crate.reader.js'

export const bareFiles: BareFileSupport = {
  endings: ['.crate'],
  isWrapped: true,
  requests: (file) => publishCrate(file, {}),
}

/** `known`: fields of the metadata that count before those from the crate. */
export async function* publishCrate(file: BareFile, known: JsonObject): AsyncGenerator<ClientRequest, void, undefined> {
  const { manifest, locked } = await readDocuments(file)
  const { bytes, signal } = file
  const options = { length: manifest.length, own: `sparse+${file.base}/`, known }
  const { document, publishes } = await readPackedCrate(Buffer.concat([manifest, locked]), options, {
    client: 'uploaded files',
    signal,
  })
  yield {
    method: 'PUT',
    path: '/api/v1/crates/new',
    body: framed(document, bytes.size, bytes.read(undefined, signal)),
    length: document.length + bytes.size + 8,
    publishes,
  }
}

async function readDocuments({ bytes, signal }: BareFile): Promise<{ manifest: Buffer; locked: Buffer }> {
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
  return { manifest, locked: found.get('Cargo.lock') ?? Buffer.alloc(0) }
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
