/** The answer to "who uses this package?", and the warnings to people who use a bad version. */

import { feature, type ProcessParts } from '../../feature.js'
import { usedPackagesIn } from './advisory-rights.js'
import { affectedContentsIn } from './affected-contents.js'
import { dependenciesTask } from './dependencies.js'
import { openWhoUses, type WhoUsesParts } from './open.js'
import { whoUsesEndpoints } from './who-uses.endpoints.js'

const LOCK_FILES = { is: 'lost', as: 'saved lock files' } as const

export const whoUsesFeature = feature({
  open: (parts: ProcessParts & WhoUsesParts) => {
    const whoUses = openWhoUses(parts.settings, parts)
    return { whoUses, findUsedPackages: usedPackagesIn(whoUses), findAffectedContents: affectedContentsIn(whoUses) }
  },
  endpoints: [whoUsesEndpoints],
  tasks: [dependenciesTask],
  state: {
    tables: {
      ingredient: { is: 'derived' },
      // The lock files of a removed user stay with their projects.
      lock_file: { ...LOCK_FILES, user: 'kept', repository: { adopted: ['owner', 'name'] } },
      lock_entry: LOCK_FILES,
      warned_user: { is: 'lost', as: 'events and messages that were not sent yet, and which warnings were' },
      // Only earlier versions of Cairn use this table.
      ingredient_position: { is: 'derived' },
    },
  },
})
