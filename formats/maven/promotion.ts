/** A plugin moves to another repository with its entry in the list of its group, and a snapshot only where snapshots are accepted. */
import type { PromotionSupport } from '../../protocol/format/promotion.js'
import { pluginVersion, readEntry } from './entry.js'
import { packageOfGroup } from './layout.js'
import { checkVersionPolicy } from './policy.js'

export const promotion: PromotionSupport = {
  async relations(_, name) {
    const [group = '', artifact = ''] = name.split(':')
    return () => (artifact ? { needs: [{ package: packageOfGroup(group), version: pluginVersion(artifact) }] } : {})
  },
  check(target, { meta }) {
    const entry = readEntry(meta)
    if (entry) checkVersionPolicy(target, entry.base)
  },
}
