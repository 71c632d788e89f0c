/** GET /api/repositories/KEY. Before `jf` runs a package client, it asks whether the repository exists, and takes status 400 for "no". */
import type { Reply } from '../../../http/reply.js'
import type { ForeignCall } from '../call.js'
import { laidOutReply } from '../layout.js'

/** Describes only what everybody who sees the repository may know. */
export function describeRepository({ scan, rest }: ForeignCall): Reply {
  const { name, record } = scan.named(rest)
  return laidOutReply({ key: name, rclass: record.type, packageType: record.format })
}
