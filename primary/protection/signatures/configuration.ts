/** Signatures in configuration files: the trust root, and the policy of each repository. */
import { z } from 'zod'
import type { AttachedField, ConfigurationSection } from '../../../protocol/rest/resources/section.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { signaturePolicyJson } from './policy.endpoints.js'

export function sections({ metadata }: { metadata: Metadata }): (ConfigurationSection | AttachedField)[] {
  return [
    {
      name: 'trust_root',
      noun: 'trust root',
      key: [],
      read: () => [{ document: metadata.access('trustRoot', 'sigstore')?.document ?? null }],
      covers: ['trust_root.set', 'trust_root.remove'],
      fields: {
        document: {
          type: z.string().nullable().meta({ description: "The text of Sigstore's trusted_root.json" }),
          calls: ({ document: body }) => [{ operation: body === null ? 'trust_root.remove' : 'trust_root.set', body }],
        },
      },
      page: '/admin/trust-root',
    },
    {
      to: 'repositories',
      name: 'signature_policy',
      set: 'signature_policy.set',
      remove: 'signature_policy.remove',
      valueIn: ({ key }) => {
        const policy = metadata.repository(String(key))?.signatures
        return policy ? signaturePolicyJson(policy) : null
      },
    },
  ]
}
