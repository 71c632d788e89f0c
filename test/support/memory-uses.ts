/** Sizes and downloads of packages over a fleet in memory, as the primary's tables have them. */
import type { PackageUses, UsedPackage } from '../../protocol/registry/catalogue/uses.js'
import type { MemoryFleet } from './memory-fleet.js'

export function memoryUses({ ledger: { state }, downloads }: MemoryFleet): PackageUses {
  const downloadsOf = (path: string) => downloads.filter((one) => one === path).length
  const all = async (scope: string): Promise<UsedPackage[]> => {
    const found = new Map<string, UsedPackage>()
    for (const { package: name, path, size } of await state.files(scope, { limit: 10_000 })) {
      const use = found.get(name) ?? { scope, name, bytes: 0, downloads: 0 }
      found.set(name, { ...use, bytes: use.bytes + size, downloads: use.downloads + downloadsOf(path) })
    }
    return [...found.values()]
  }
  return {
    of: async (scope, names) =>
      new Map((await all(scope)).filter(({ name }) => names.includes(name)).map((use) => [use.name, use])),
    ofFiles: async (_, paths) => new Map(paths.map((path) => [path, downloadsOf(path)])),
    sorted: async (scopes, { by, isDescending, prefix, after, limit }) => {
      const direction = isDescending ? -1 : 1
      const compare = (a: UsedPackage, b: UsedPackage) => direction * (a[by] - b[by] || (a.name < b.name ? -1 : 1))
      const sorted = (await Promise.all(scopes.map(all)))
        .flat()
        .filter(({ name }) => name.startsWith(prefix))
        .sort(compare)
      const isBehind = (one: UsedPackage) =>
        after === undefined || direction * (one[by] - after.value || (one.name > after.name ? 1 : -1)) > 0
      return sorted.filter((one) => one.name !== after?.name && isBehind(one)).slice(0, limit)
    },
  }
}
