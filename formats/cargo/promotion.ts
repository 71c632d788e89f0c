/** The notes on a crate name its newest version, which differs from one repository to the next. */
import type { PromotionSupport } from '../../protocol/format/promotion.js'
import { readLine } from './line.js'
import { readNotes, writeNotes } from './notes.js'
import { isNewer } from './version.js'

export const promotion: PromotionSupport = {
  notes(versions, meta) {
    const notes = readNotes({ meta, versions: versions.length })
    const [first, ...others] = versions.map((version) => readLine(version.meta).vers)
    if (!notes || first === undefined) return meta
    return writeNotes({ ...notes, newest: others.reduce((a, b) => (isNewer(b, a) ? b : a), first) })
  },
}
