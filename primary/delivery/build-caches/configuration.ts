/** Build caches in configuration files. Purges are no settings, so a file neither makes nor undoes them. */

import { cacheResource } from '../../../protocol/rest/resources/cache.js'
import { shownNodeName } from '../../../protocol/rest/resources/cache-reads.js'
import { switchedTo, withdrawnEntries } from '../../../protocol/rest/resources/measure.js'
import { type ConfigurationSection, type FieldValues, sectionOf } from '../../../protocol/rest/resources/section.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { fillerId, sourceGlob } from './settings.js'

export function sections({ metadata }: { metadata: Metadata }): ConfigurationSection[] {
  return [
    {
      ...sectionOf(cacheResource),
      namedAs: 'repositories',
      synonyms: { is_public: 'public' },
      // An entry that is spelled differently in the file would look like one that somebody has withdrawn.
      normalize: (wanted) => {
        const listed = metadata.access('buildCache', String(wanted.key))?.fillers ?? []
        const nodeName = (node: string): string => shownNodeName(fillerId(node, listed, metadata), metadata)
        return { ...wanted, ...respelled(wanted, 'sources', sourceGlob), ...respelled(wanted, 'fillers', nodeName) }
      },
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

/** Entries that are wrong stay as they are, for the handler to refuse. */
function respelled(wanted: FieldValues, field: string, spell: (entry: string) => string): FieldValues {
  const entries = wanted[field]
  if (!Array.isArray(entries)) return {}
  const spelled = entries.map((entry: unknown) => {
    try {
      return spell(String(entry))
    } catch (error) {
      if (error instanceof RegistryError) return entry
      throw error
    }
  })
  return { [field]: spelled }
}
