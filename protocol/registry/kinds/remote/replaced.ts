/**
 * The held files that an upstream's index describes with other sums. The primary finds them when it records an index, and notes them in the
 * entry of one package of the remote repository, so nodes know them without reading any index. Nodes that do not know this entry ignore it.
 */

import type { Digest, PromisedHashes, RecordedFile } from '../../../contract/records/files.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import { RegistryError } from '../../../runtime/errors.js'
import type { Metadata } from '../../../stores/metadata/metadata.js'

/** No package's name ends with a slash, and no index set's name begins with one. */
export const REPLACED_FILES = '/replaced/'

export interface ReplacedFile {
  /** The bytes that are out of date. The note does not concern other bytes under the path. */
  digest: Digest
  /** The sums in the upstream's index. */
  promised: PromisedHashes
}

export async function readReplaced(
  metadata: Pick<Metadata, 'package'>,
  scope: string,
): Promise<Map<string, ReplacedFile>> {
  const { meta = '' } = (await metadata.package(scope, REPLACED_FILES)) ?? {}
  // Only encodeReplaced writes this entry.
  return new Map(JSON.parse(meta || '[]') as [string, ReplacedFile][])
}

export function encodeReplaced(files: ReadonlyMap<string, ReplacedFile>): string {
  return JSON.stringify([...files].sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** The notes of one repository, read again only when they have changed. */
export class ReplacedNotes {
  readonly #metadata: Pick<Metadata, 'package' | 'stamp'>
  readonly #scope: string
  #read = { stamp: 0, files: new Map<string, ReplacedFile>() }

  constructor(metadata: Pick<Metadata, 'package' | 'stamp'>, scope: string) {
    this.#metadata = metadata
    this.#scope = scope
  }

  /** The sums that the file should have. undefined: no index contradicts it. */
  async promisedFor(file: RecordedFile): Promise<PromisedHashes | undefined> {
    const stamp = await this.#metadata.stamp(this.#scope, REPLACED_FILES)
    if (stamp !== this.#read.stamp) this.#read = { stamp, files: await readReplaced(this.#metadata, this.#scope) }
    return this.#noted(file)
  }

  /** Changes with the notes. undefined: the file is out of date, or that cannot be told without waiting. */
  stampFor(file: RecordedFile): number | undefined {
    const { stamp } = this.#read
    return this.#metadata.stamp(this.#scope, REPLACED_FILES) === stamp && !this.#noted(file) ? stamp : undefined
  }

  #noted({ path, digest }: RecordedFile): PromisedHashes | undefined {
    const noted = this.#read.files.get(path)
    return noted?.digest === digest ? noted.promised : undefined
  }
}

export function replacedError({ key, format }: RepositoryRecord, path: string): RegistryError {
  return new RegistryError(
    'conflict',
    `The upstream of ${key} now lists ${path} with another checksum than the file that was fetched before. Published ${format} files ` +
      `never change, so neither is served. An administrator who trusts the new file can accept it: cairn repo update ${key} --redeploy`,
    { code: 'upstream_replaced' },
  )
}
