/** Build caches in configuration files. Purges are no settings, so a file neither makes nor undoes them. */

import { cacheResource } from '../../../protocol/rest/resources/cache.js'
import { switchedTo, withdrawnEntries } from '../../../protocol/rest/resources/measure.js'
import { type ConfigurationSection, sectionOf } from '../../../protocol/rest/resources/section.js'

export function sections(): ConfigurationSection[] {
  return [
    {
      ...sectionOf(cacheResource),
      synonyms: { is_public: 'public' },
      measures: {
        public: switchedTo(false),
        sources: withdrawnEntries,
        branches: withdrawnEntries,
        accounts: withdrawnEntries,
        fillers: withdrawnEntries,
      },
    },
  ]
}
