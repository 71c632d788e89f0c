/** An image moves to another repository with its layers, the images of its index, and its signatures and other referrers. */
import type { PromotionSupport } from '../../protocol/format/promotion.js'
import { blobsOf, isBlobs } from './name.js'
import { Relations, subjectOf } from './relations.js'

export const promotion: PromotionSupport = {
  async relations(repository, name) {
    if (isBlobs(name)) return () => ({})
    const relations = await Relations.of(repository, name)
    return (digest) => ({
      needs: relations.references(digest).map((version) => ({
        package: relations.has(version) ? name : blobsOf(name),
        version,
      })),
      describedBy: relations.referrers(digest).map((version) => ({
        package: name,
        version,
        tags: relations.tags(version).filter((tag) => subjectOf(tag) === digest),
      })),
    })
  },
}
