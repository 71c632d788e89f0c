/** What the nodes of this site hold. A blob enters a site through its home there, so that node and its successors know. */
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { deadlineBy } from '../../protocol/runtime/deadline.js'
import { patientClock } from '../../protocol/runtime/patient-clock.js'
import { Bitmap } from '../mesh/fetching/bitmap.js'
import { homes } from '../mesh/fetching/homes.js'
import { geometryOf } from '../mesh/fetching/pieces.js'
import type { RebuiltTransfer } from '../mesh/fetching/rebuilder.js'

type SiteView = Pick<RebuiltTransfer, 'swarm' | 'scope' | 'signal'>

/** A transfer finds a blob at the home and at its two successors. */
const ASKED = 3
const ANSWER_MS = 1500

/** The nodes of this site, the blob's home first. */
export function siteHomes({ digest }: StoredBlob, { swarm, scope }: SiteView): string[] {
  return homes(digest, [swarm.self, ...swarm.entitled(scope).filter((peer) => swarm.near(peer))], swarm)
}

/** True if another node of this site has the whole blob. */
export async function isAtNearPeer(blob: StoredBlob, site: SiteView): Promise<boolean> {
  const { swarm, scope, signal } = site
  const has = async (peer: string): Promise<boolean> => {
    for await (const { have } of swarm.follow(
      peer,
      { digest: blob.digest, scope, fetch: false },
      deadlineBy(patientClock.after, ANSWER_MS, signal),
    ))
      return have !== undefined && Bitmap.parse(have.bitmap, geometryOf(blob.size).pieces)?.full === true
    return false
  }
  const peers = siteHomes(blob, site)
    .slice(0, ASKED)
    .filter((peer) => peer !== swarm.self)
  return (await Promise.all(peers.map((peer) => has(peer).catch(() => false)))).includes(true)
}
