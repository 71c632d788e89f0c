/** What retention rules choose from: revisions of a recipe, which go with all their binaries. A download of a binary counts for its recipe. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { PackageRecords } from '../../protocol/format/repository.js'
import type { KeepRecord, RetainablePackage, RetainableVersion } from '../../protocol/format/retainable.js'
import { keepWhole } from '../../protocol/registry/retention/retention.js'
import { parseReference, parseVersion } from './reference.js'
import { removal } from './remove.js'

export async function retainable(
  repository: PackageRecords,
  name: string,
  keep: KeepRecord = keepWhole,
): Promise<RetainablePackage | undefined> {
  const reference = parseReference(name)
  if (!reference) return undefined
  const recipes: RetainableVersion[] = []
  const binaries = new Map<string, string[]>()
  for await (const record of repository.versions(name)) {
    const { recipe, binary } = parseVersion(record.version)
    if (binary) binaries.set(recipe, [...(binaries.get(recipe) ?? []), ...record.files.map(({ path }) => path)])
    else recipes.push({ record: keep(record), tags: [] })
  }
  const versions = recipes.map((one) => ({ ...one, alsoUsed: binaries.get(one.record.version) ?? [] }))
  return {
    versions,
    removal: async (chosen) => {
      const steps = await removal(repository, reference, ({ recipe }) => chosen.has(recipe))
      const own = (version: string): Step[] =>
        steps.filter(
          (step) => step.kind === 'remove' && step.package === name && parseVersion(step.version).recipe === version,
        )
      const byVersion = new Map([...chosen].map((version) => [version, own(version)]))
      const [first] = chosen
      // The reference itself goes with its last recipe.
      if (first !== undefined)
        byVersion.get(first)?.push(...steps.filter((step) => !('package' in step) || step.package !== name))
      return byVersion
    },
  }
}
