/** Compares the bytes that both registries serve at one address. */
import { createHash } from 'node:crypto'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { type FileRecord, isIndexSet } from '../../../protocol/contract/records/packages.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { holdersIn } from '../../database/postgres/holders.js'
import type { FindingPlace } from './findings.js'
import { fileRequest, type RepositoryPair } from './pair.js'
import type { VerifyQuestion } from './question.js'
import type { VerifyRun } from './run.js'
import { askPresence } from './sides.js'

/** `true`: the file is served, and its bytes were not read. */
export type ServedBytes = Digest | true

export async function digestOf(chunks: AsyncIterable<Uint8Array>, counts = { bytes: 0 }): Promise<Digest> {
  const hash = createHash('sha256')
  for await (const chunk of chunks) {
    hash.update(chunk)
    counts.bytes += chunk.length
  }
  return hash.digest('hex') as Digest
}

/** `known`: what the source is known to serve there, so that it need not be downloaded again. */
export function bytesQuestion(
  run: VerifyRun,
  pair: RepositoryPair,
  url: URL,
  place: FindingPlace,
  known?: ServedBytes,
): VerifyQuestion<ServedBytes> {
  const { findings } = run
  const request = fileRequest(pair, url)
  return {
    pair,
    place,
    noun: 'the file',
    async ask(side, which, isCompared) {
      if (isCompared || known === true) return askPresence(side, url, request)
      if (which === 'source' && known) {
        const answer = await askPresence(side, url, request)
        return answer.value ? { ...answer, value: known } : answer
      }
      if (which === 'source') return side(url, request, ({ body }) => digestOf(body))
      return side(url, request, ({ body }) => digestOf(body, findings.counts)).catch((error: unknown) => {
        // Cairn breaks off a download when it notices that its copy is damaged.
        if (error instanceof RegistryError && error.kind === 'corrupt') return { status: 500 }
        throw error
      })
    },
    async compare(source, cairn) {
      if (source !== cairn) await reportBytes(run, place, source, cairn)
    },
    async isHarmless(only, digest) {
      if (only !== 'source' || !followsIndex(pair) || typeof digest !== 'string') return false
      if ((await filesWith(run, pair, digest)).length === 0) return false
      findings.note(MOVED, url.pathname)
      return true
    },
  }
}

export const MOVED =
  'Cairn has other addresses for these. Package clients find them in the index, but scripts must be changed'

/** Whether the format's clients look up the address of a file each time, instead of keeping it in lock files. */
export function followsIndex({ format: { upstream } }: RepositoryPair): boolean {
  return upstream?.indexSets !== undefined || upstream?.listing?.locate !== undefined
}

export function reportBytes(
  { findings }: VerifyRun,
  place: FindingPlace,
  source: ServedBytes,
  cairn: ServedBytes,
): Promise<void> {
  return findings.difference('bytes', place, `The SHA-256 is ${source} at the source, and ${cairn} at Cairn`)
}

/** The files of packages in the repository or its members that have these bytes. */
export async function filesWith(
  { parts }: VerifyRun,
  { record }: RepositoryPair,
  digest: Digest,
): Promise<FileRecord[]> {
  const files: FileRecord[] = []
  for (const { record: member } of parts.registry.members(record))
    for (const { path } of await holdersIn(parts.pool)(digest, member.scope)) {
      const file = await parts.metadata.file(member.scope, path)
      if (file && !isIndexSet(file.package)) files.push(file)
    }
  return files
}
