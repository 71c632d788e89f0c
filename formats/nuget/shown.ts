/** The fields of a version as clients see them: those of its record, with the URLs and the hash that the record does not have. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { contentUrl } from './address.js'
import type { PackageEntry } from './entry.js'

export function shownFields(
  call: Pick<RouteCall, 'base'>,
  record: VersionRecord,
  { icon, readme, ...entry }: PackageEntry,
): PackageEntry {
  const folder = contentUrl(call, `${record.package}/${record.version}`)
  return {
    ...entry,
    ...(icon === undefined ? {} : { iconUrl: `${folder}/icon` }),
    ...(readme === undefined ? {} : { readmeUrl: `${folder}/readme` }),
    ...hashOf(record),
  }
}

/** SHA-512 in base64, as in the catalog of the public gallery. */
function hashOf({ files: [file] }: VersionRecord): { packageHash?: string; packageHashAlgorithm?: string } {
  const sha512 = file && ('digest' in file ? file.hashes.sha512 : file.promised?.sha512)
  if (sha512 === undefined) return {}
  return { packageHash: Buffer.from(sha512, 'hex').toString('base64'), packageHashAlgorithm: 'SHA512' }
}
