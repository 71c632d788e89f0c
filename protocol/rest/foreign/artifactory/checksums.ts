/** Finds files by their checksums, and computes the checksums that a record lacks. */
import { createHash } from 'node:crypto'
import type { Hashes } from '../../../contract/records/files.js'
import type { FileRecord } from '../../../contract/records/packages.js'
import type { Reply } from '../../../http/reply.js'
import { RegistryError } from '../../../runtime/errors.js'
import { Memo } from '../../../runtime/memo.js'
import { type ForeignCall, refuseOtherParameters } from '../call.js'
import type { ScannedRepository } from '../scan.js'
import { fileInfo, storageUrl } from './items.js'
import { propertyListsIn } from './property-lists.js'

const DIGITS = { sha256: 64, sha1: 40, md5: 32 }
/** In bytes. Hashing larger files for such a small reply would let any client keep the disk busy. */
const HASHED_ON_DEMAND = 64 * 1024 * 1024
const computed = new Memo<Hashes>(300)

/** GET /api/search/checksum?sha256=…&repos=a,b */
export function searchByChecksum(call: ForeignCall): Promise<Reply> {
  refuseOtherParameters(call.query, [...Object.keys(DIGITS), 'repos'])
  const sums = Object.entries(DIGITS).flatMap(([name, digits]) => {
    const sum = call.query.get(name)?.toLowerCase()
    if (sum && (sum.length !== digits || /[^0-9a-f]/.test(sum)))
      throw new RegistryError('invalid', `"${name}" must have ${digits} hexadecimal digits`)
    return sum || []
  })
  if (sums.length === 0) throw new RegistryError('invalid', 'Name a checksum with sha256, sha1 or md5')
  return call.scan.budget.listReply('results', holdersOf(call, sums))
}

async function* holdersOf({ scan, query, base, request }: ForeignCall, sums: string[]): AsyncGenerator<object> {
  const names = [...new Set(query.get('repos')?.split(','))].filter(Boolean)
  const detail = request.headers.get('x-result-detail') ?? ''
  for (const repository of names.length > 0 ? names.map((name) => scan.named(name)) : scan.all())
    for await (const file of repository.files(await repository.prefixesFor({ checksum: sums[0] }))) {
      if (!sums.every((sum) => [file.digest, file.hashes.sha1, file.hashes.md5].includes(sum))) continue
      yield {
        uri: storageUrl(base, repository.name, file.path),
        ...(detail.includes('info') && fileInfo(base, repository.name, file)),
        ...(detail.includes('properties') && {
          properties: Object.fromEntries(propertyListsIn(await repository.entryOf(file))),
        }),
      }
    }
}

/** Adds SHA-1 and MD5, which most formats do not record, unless the file is large or its bytes cannot be had now. */
export async function withOlderHashes(
  { parts, principal, request }: ForeignCall,
  { record }: ScannedRepository,
  file: FileRecord,
): Promise<FileRecord> {
  const isWanted = !(file.hashes.sha1 && file.hashes.md5) && file.size <= HASHED_ON_DEMAND
  if (!isWanted || !parts.gate.decide(principal, 'read', record, file.path).allowed) return file
  if (!computed.get(file.digest))
    try {
      const [sha1, md5] = [createHash('sha1'), createHash('md5')]
      const bytes = await parts.open(record, principal).open(file)
      for await (const chunk of bytes.read(undefined, request.signal))
        for (const hash of [sha1, md5]) hash.update(chunk)
      computed.set(file.digest, { sha1: sha1.digest('hex'), md5: md5.digest('hex') })
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
    }
  return { ...file, hashes: { ...computed.get(file.digest), ...file.hashes } }
}
