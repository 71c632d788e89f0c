/** In configuration files, retention rules are a field of their repository or project. */

import type { AttachedField } from '../../../protocol/rest/resources/section.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { policyJson } from './retention.endpoints.js'

export function sections({ metadata }: { metadata: Metadata }): AttachedField[] {
  const shown = (policy: Parameters<typeof policyJson>[0]) => (policy ? policyJson(policy) : null)
  return [
    {
      to: 'repositories',
      name: 'retention',
      set: 'retention.set',
      valueIn: ({ key }) => shown(metadata.repository(String(key))?.retention),
    },
    {
      to: 'projects',
      name: 'retention',
      set: 'project_retention.set',
      valueIn: ({ key }) => shown(metadata.access('project', String(key))?.retention),
    },
  ]
}
