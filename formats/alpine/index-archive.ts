/** Reads and writes APKINDEX.tar.gz. */
import { gzipSync } from 'node:zlib'
import type { PemSignedDocument, PemSigningKey } from '../../protocol/format/index-set.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import type { TgzLimits } from '../archive/gunzip.js'
import { packedFile, tarEntries } from '../archive/pack-tgz.js'
import { readTarFiles } from '../archive/tar-files.js'
import { brokenArchive } from '../archive/tar-header.js'
import { keyName } from './keys.js'
import { SignedArchive } from './signed-archive.js'

/** The file in the archive that has the stanzas. */
export const STANZAS = 'APKINDEX'

const LIMITS: TgzLimits = {
  inflate: { bytes: 1024 ** 3, ratio: 100, ratioFrom: 16 * 1024 * 1024 },
  tar: { entries: 100, name: 1024 },
}

/** Reads the whole archive. Throws `invalid` if it is damaged, or has anything outside of the signed stream. */
export async function signedIndex(archive: Uint8Array): Promise<PemSignedDocument> {
  const reader = new SignedArchive(singleChunk(archive), LIMITS)
  const signed = await reader.begin(archive.length)
  await reader.end()
  if (!signed.files.has(STANZAS)) throw brokenArchive(`has no ${STANZAS}`)
  return signed
}

export async function* indexText(archive: Bytes): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const { path, content } of readTarFiles(archive, LIMITS)) if (path === STANZAS) yield* content
}

/** All keys sign, and clients verify the first signature whose key they have. apko looks for it only in the first gzip stream. */
export async function withSignatures(signed: Uint8Array, keys: readonly PemSigningKey[]): Promise<Buffer> {
  const signatures = keys.map(async (key) => packedFile(`.SIGN.RSA256.${keyName(key)}`, await key.sign(signed)))
  return Buffer.concat([gzipSync(await collect(tarEntries(await Promise.all(signatures)))), signed])
}

export function archiveBytes(archive: Uint8Array): Bytes {
  return {
    size: archive.length,
    source: 'upstream',
    read: (range) => singleChunk(archive.subarray(range?.start, range?.end)),
  }
}
