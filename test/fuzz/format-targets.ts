/** Makes the fuzz targets of a format's kit, where `ofBytes` and `ofText` of target.ts are not enough. */
import assert from 'node:assert/strict'
import { formats } from '../../formats/index.js'
import { readLayer } from '../../primary/protection/inventory/layers.js'
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { Format } from '../../protocol/format/format.js'
import type { DocumentSource } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bytesOf } from '../support/installed-files.js'
import { drain, type FuzzTarget, NEVER, ofBytes } from './target.js'

/** The URL of the upstream in samples. */
export const BASE = 'https://upstream.test/'
/** A SHA-256 in hex. Its ends serve as shorter hashes. */
export const SUM = 'ab'.repeat(32)
export const AT = '2026-01-01T00:00:00Z'
/** For readers that unpack on behalf of a client. */
export const CLIENT = { client: 'test', signal: NEVER }
/** For readers of archives: it wants the beginning of every entry. */
export const VISITOR = { entry: () => 100, file: () => 100, member: () => true, content() {}, begin() {}, end() {} }

export const formatOf = (name: string): Format => formats.find((format) => format.name === name) ?? assert.fail(name)

/** An upstream at `BASE` that has these other documents, by their paths. */
export function sourceWith(documents: Record<string, string> = {}): DocumentSource {
  return {
    base: BASE,
    url: `${BASE}leaf/`,
    headers: new Map(),
    read: async (path) => (documents[path] === undefined ? undefined : Buffer.from(documents[path])),
    rest: async function* () {},
    part: () => Promise.reject(new RegistryError('upstream', 'There is no such part')),
  }
}

/** Reads from an upstream's version what Cairn reads when it shows or judges it. */
export function readFacts(format: string, name: string, offered: OfferedVersion | undefined): void {
  if (!offered) return
  const { facts, grammar } = formatOf(format)
  facts?.({ ...offered, package: name, files: [] }, undefined)
  grammar?.licence?.(offered.meta)
}

/** The documents in which an upstream lists the versions of the package `name`. An object stands for its JSON. */
export function listing(format: string, name: string, samples: (string | object)[], source = sourceWith()): FuzzTarget {
  const { parts, parse } = formatOf(format).upstream?.listing ?? assert.fail(`${format} has no upstream.listing`)
  const read = async (input: Buffer) => {
    for await (const [part, bytes] of parts?.(input) ?? [[name, input] as const])
      for (const offered of (await parse(part, bytes, source)).versions) readFacts(format, part, offered)
  }
  const texts = samples.map((one) => (typeof one === 'string' ? one : JSON.stringify(one)))
  return { name: `${format} listings`, member: 'upstream.listing', samples: texts, read }
}

/** The document that `upstream.dateBeside` reads for the file at `path`. */
export function dating(format: string, path: string, sample: object): FuzzTarget {
  const { read } = formatOf(format).upstream?.dateBeside?.(path) ?? assert.fail(`${format} does not date ${path}`)
  return ofBytes(`${format} dates`, read, JSON.stringify(sample))
}

/** A file at this path in an image, which names installed packages. */
export function installedFile(path: string, ...samples: FuzzTarget['samples']): FuzzTarget {
  const kinds = formats.flatMap(({ installed = [] }) => installed).filter((one) => 'path' in one)
  const kind = kinds.find((one) => one.path.test(path)) ?? assert.fail(`No format reads ${path} in an image`)
  const ignore = async () => undefined
  const read = (input: Buffer) => kind.read(input, path, ignore, ignore)
  return { name: path, member: 'installed', samples, throwsAnything: true, read }
}

/** A package's file of this name, which is searched for installed packages with all archives inside it. */
export function searchedFile(name: string, ...samples: FuzzTarget['samples']): FuzzTarget {
  const read = (input: Buffer) => readLayer(bytesOf(input), formats, new AbortController().signal, { name })
  return { name, member: 'installed', samples, read }
}

/** Corrects the checksum of every tar header, which would otherwise stop nearly every damaged copy. */
export function summed(archive: Buffer): Buffer {
  for (let at = 0; at + 512 <= archive.length; at += 512) {
    const block = archive.subarray(at, at + 512)
    if (block.toString('latin1', 257, 262) !== 'ustar') continue
    const sum = block.fill(' ', 148, 156).reduce((all, byte) => all + byte, 0)
    block.write(`${sum.toString(8).padStart(6, '0')}\0`, 148)
  }
  return archive
}

export async function readPackage(reader: { begin(): unknown; content(): unknown; close(): unknown }): Promise<void> {
  try {
    await reader.begin()
    await drain(reader.content())
  } finally {
    await reader.close()
  }
}
