/** Removes the files of interrupted uploads a day after their first file arrived. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import type { Repository } from '../../protocol/format/repository.js'
import { removeSurplus } from '../../protocol/registry/kinds/surplus.js'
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
