/** Finds the words for an entry of the audit trail whose action is an operation of a described resource. */
import { groupResource } from './group.js'
import { operationOf, type Resource } from './resource.js'
import { roleResource } from './role.js'
import { stageResource } from './stage.js'
import { webhookResource } from './webhook.js'
import { deliveryResource } from './webhook-delivery.js'

export const RESOURCES: readonly Resource[] = [
  deliveryResource,
  groupResource,
  roleResource,
  stageResource,
  webhookResource,
]

const VERBS: Readonly<Record<string, string>> = { delete: 'remove', update: 'change' }

/**
 * For example 'add bob to the group web'. undefined: no description has this action.
 * `segments`: the decoded segments of the request's path below /api/v1.
 */
export function auditPhrase(
  action: string,
  segments: readonly string[],
  detail: Readonly<Record<string, unknown>>,
): string | undefined {
  for (const resource of RESOURCES)
    for (const name of Object.keys(resource.operations)) {
      const { id, path, audit } = operationOf(resource, name)
      if (id !== action) continue
      const pattern = path.split('/').slice(1)
      // A request that was refused before its body was read does not say what it wanted to create.
      const values = { created: '', ...detail }
      return (audit ?? plainPhrase(resource, name)).replace(/\{(\w+)\}/g, (placeholder, word: string) =>
        String(segments[pattern.indexOf(placeholder)] ?? Reflect.get(values, word) ?? '…'),
      )
    }
  return undefined
}

function plainPhrase({ noun, key }: Resource, operation: string): string {
  return `${VERBS[operation] ?? operation} ${noun} {${operation === 'create' ? 'created' : key}}`
}
