/** Advisories in configuration files: their policy, and the sources that follow a URL. Uploaded sources are contents. */

import { z } from 'zod'
import { BLOCKING_SEVERITIES, DEFAULT_POLICY } from '../../../protocol/contract/records/advisories.js'
import { stricterSetting } from '../../../protocol/rest/resources/measure.js'
import type { ConfigurationSection } from '../../../protocol/rest/resources/section.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Advisories } from './advisories.js'

export function rehearse(parts: { advisories: Advisories; metadata: Metadata; ledger: Ledger }): object {
  const { advisories, metadata, ledger } = parts
  return { advisories: { updates: advisories.updates, sources: advisories.sources.over({ metadata, ledger }) } }
}

export function sections({ metadata }: { metadata: Metadata }): ConfigurationSection[] {
  return [
    {
      name: 'advisory_policy',
      noun: 'advisory policy',
      key: [],
      read: 'advisory_policy.get',
      update: 'advisory_policy.update',
      defaults: () => ({ block_from: DEFAULT_POLICY.blockFrom }),
      measures: { block_from: stricterSetting((stored, wanted) => rankOf(stored) < rankOf(wanted)) },
      page: '/admin/advisories',
    },
    {
      name: 'advisory_sources',
      noun: 'advisory source',
      key: ['name'],
      read: () =>
        metadata.accessAll('advisorySource').map(({ id, url, declared = {} }) => ({ name: id, url, declared })),
      create: 'advisory_sources.put',
      update: 'advisory_sources.put',
      remove: 'advisory_sources.delete',
      covers: ['advisory_sources.declare'],
      fields: {
        declared: {
          type: z.record(z.string(), z.string()).meta({ description: 'What the source covers, by format' }),
          calls: ({ declared }) => [{ operation: 'advisory_sources.declare', body: { declared } }],
        },
      },
      // The query of a signed URL is a credential.
      sensitive: ({ url }) => (String(url).includes('?') ? ['url'] : []),
      exported: (source) => (source.url === undefined ? undefined : source),
      page: '/admin/advisories',
    },
  ]
}

function rankOf(severity: unknown): number {
  const severities: readonly unknown[] = BLOCKING_SEVERITIES
  return severities.indexOf(severity)
}
