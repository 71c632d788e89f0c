/** Finds the words for an entry of the audit trail whose action is an operation of a described resource. */

import { backupSettingsResource } from './backup-settings.js'
import { cacheResource } from './cache.js'
import { groupResource } from './group.js'
import { leaseResource } from './lease.js'
import { mailServerResource } from './mail-server.js'
import { operationOf, type Resource } from './resource.js'
import { roleResource } from './role.js'
import { stageResource } from './stage.js'
import { webhookResource } from './webhook.js'
import { deliveryResource } from './webhook-delivery.js'

export const RESOURCES: readonly Resource[] = [
  backupSettingsResource,
  cacheResource,
  deliveryResource,
  groupResource,
  leaseResource,
  mailServerResource,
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
  const [things, name = ''] = action.split('.')
  const resource = RESOURCES.find((one) => one.name === things)
  if (!resource || !Object.hasOwn(resource.operations, name)) return undefined
  const { path, audit = plainPhrase(resource, name) } = operationOf(resource, name)
  const pattern = path.split('/').slice(1)
  // A request that was refused before its body was read does not say what it wanted to create.
  const details: Record<string, unknown> = { created: '', ...detail }
  return audit.replace(/\{(\w+)\}/g, (braces, word: string) =>
    String(segments[pattern.indexOf(braces)] ?? details[word] ?? '…'),
  )
}

function plainPhrase({ noun, key }: Resource, operation: string): string {
  return `${VERBS[operation] ?? operation} ${noun} {${operation === 'create' ? 'created' : key}}`
}
