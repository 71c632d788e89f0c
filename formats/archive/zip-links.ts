/** Checks the symbolic links of a zip archive that was read with `ZipLimits.irregular`, for clients that unpack them. */

import type { Bytes } from '../../protocol/runtime/bytes.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { quoted } from '../text/quoted.js'
import { isInside } from './tar.js'
import { LinkPaths } from './tar-links.js'
import type { ZipEntry } from './zip.js'
import { readEntry } from './zip-content.js'
import { brokenZip } from './zip-range.js'

const MAX_LINKS = 1000
const MAX_TARGET = 4096

/** `top`: how many leading folders a link may not leave. Throws `invalid` for one that does, and for an entry that lies behind a link. */
export async function checkLinks(
  bytes: Bytes,
  entries: readonly ZipEntry[],
  top: number,
  signal?: AbortSignal,
): Promise<void> {
  const links = entries.filter(({ isIrregular }) => isIrregular)
  if (links.length > MAX_LINKS) throw brokenZip(`has more than ${MAX_LINKS} links`)
  const paths = new LinkPaths()
  for (const link of links) {
    if (pace.isDue) await pace.rest()
    const target = String(await readEntry(bytes, link, MAX_TARGET, signal))
    // A `..` after a name may follow another link, and then its depth says nothing.
    const climbsLate = target
      .replace(/^(?:\.\.?(?:\/|$))+/, '')
      .split('/')
      .includes('..')
    if (climbsLate || !isInside(link.name, target, top))
      throw brokenZip(`has a link that may lead out of it: ${quoted(link.name)}`)
    paths.add(link.name)
  }
  for (const { name, isIrregular } of entries) {
    if (pace.isDue) await pace.rest()
    if (paths.isOnWayTo(isIrregular ? name.slice(0, name.lastIndexOf('/') + 1) : name))
      throw brokenZip(`has an entry that would be unpacked through a link: ${quoted(name)}`)
  }
}
