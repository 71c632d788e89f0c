/** Removes the files of interrupted uploads a day after their first file arrived. */
import { removeSurplus } from '../../protocol/kinds/surplus.js'
import type { Principal } from '../../protocol/ports.js'
import type { Step } from '../../protocol/records/changes.js'
import type { Repository } from '../../protocol/repository.js'
import { uploadedTo } from './reference.js'

const DAY_MS = 86_400_000

export async function upkeep(repository: Repository, by: Principal): Promise<void> {
  await removeSurplus(repository, by, {
    surplus: async (name, target) => {
      const steps: Step[] = []
      if (!uploadedTo(name)) return steps
      const before = new Date(Date.parse(target.now()) - DAY_MS).toISOString()
      for await (const { version, publishedAt } of repository.versions(name))
        if (publishedAt <= before) steps.push({ kind: 'remove', package: name, version })
      return steps
    },
  })
}
