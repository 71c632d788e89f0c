/** A revision of a recipe moves to another repository with its binaries, and with the record that lists its reference. */
import type { PromotionSupport } from '../../protocol/format/promotion.js'
import { parseReference, parseVersion, recipeOf } from './reference.js'

export const promotion: PromotionSupport = {
  async relations(repository, name) {
    const reference = parseReference(name)
    if (!reference) return () => ({})
    const binaries: { version: string; recipe: string }[] = []
    for await (const { version } of repository.versions(name)) {
      const { recipe, binary } = parseVersion(version)
      if (binary) binaries.push({ version, recipe })
    }
    return (version) => {
      const { recipe, binary } = parseVersion(version)
      if (binary) return { needs: [{ package: name, version: recipe }] }
      const own = binaries.filter((one) => one.recipe === recipe)
      return { needs: [recipeOf(reference)], includes: own.map((one) => ({ package: name, version: one.version })) }
    }
  },
}
