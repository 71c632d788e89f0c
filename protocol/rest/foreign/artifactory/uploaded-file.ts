/**
 * Finds the file that an upload has stored. Some formats choose its path themselves, so the path in the URL may belong to another package,
 * and a repeated upload commits nothing that would name the file.
 */
import { posix } from 'node:path'
import type { Digest } from '../../../contract/records/files.js'
import type { FileRecord } from '../../../contract/records/packages.js'
import type { RepositoryCall } from '../../../registry/serving/calling.js'
import { unlessRefused } from './checksum-deploy.js'

/** The header of a reply that has the SHA-256 of the received file. */
export const RECEIVED_DIGEST = 'x-checksum-sha256'

interface UploadClues {
  /** The path in the URL. */
  asked: string
  /** The paths of the files in the upload's last commit, the main file first. */
  committed: readonly string[]
  digest: Digest | undefined
}

/** Returns only a file that the caller has just committed or may write. undefined: there is none, or a rule withholds it. */
export async function uploadedFile(
  call: RepositoryCall,
  { asked, committed, digest }: UploadClues,
): Promise<FileRecord | undefined> {
  const fileAt = (path: string) => call.repository.file(path).catch(unlessRefused)
  if (committed[0] !== undefined) return fileAt(committed.includes(asked) ? asked : committed[0])
  const copies = digest === undefined ? [] : await call.pathsWith(digest)
  const namesakes = copies.filter((path) => posix.basename(path) === posix.basename(asked))
  for (const path of new Set([asked, ...namesakes, ...copies])) {
    const file = await fileAt(path)
    if (file && (digest === undefined || file.digest === digest) && call.may('write', file.path)) return file
  }
  return undefined
}
