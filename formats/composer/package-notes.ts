/**
 * What the document of a package says beside its versions. An update takes the advisories from there, and asks the audit service (audit.ts)
 * only about packages whose documents have none. A document therefore leaves them out only if that service will answer.
 */

import { membersOf, providersOf, type Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { ignoreOutage } from '../../protocol/registry/kinds/checks.js'
import { fieldsIn, objectsIn } from '../text/facts.js'
import type { JsonObject } from '../text/json.js'
import { withOwnAdvisories } from './audit.js'
import { purposeOf } from './purpose.js'

export interface PackageNotes {
  /** The versions that the upstream has flagged as malware, which Composer refuses from version 2.10 on. */
  filter?: unknown
  'security-advisories'?: JsonObject[]
  warning?: string
  /** The upstream's own notices about the package. */
  warnings?: unknown
  infos?: unknown
}

/** A repository that has the package, with what it has recorded from its upstream's document. */
interface Provider {
  member: Repository
  told: JsonObject
}

/** `isOfBranches`: Composer reads advisories only from the document of the releases. */
export async function notesOn(call: RouteCall<unknown>, name: string, isOfBranches: boolean): Promise<PackageNotes> {
  const { repository } = call
  const providers: Provider[] = []
  for (const member of await providersOf(repository, name)) {
    const known = await member.package(name)
    if (known) providers.push({ member, told: fieldsIn(known.meta) })
  }
  const first = (field: string) => providers.find(({ told }) => told[field])?.told[field]
  if (isOfBranches) return { filter: first('filter') }
  const advisories = await advisoryNotes(call, name, providers)
  return { filter: first('filter'), warnings: first('warnings'), infos: first('infos'), ...advisories }
}

/** Without `providers`, for a name that Composer has from elsewhere, such as a `path` repository. */
export async function advisoryNotes(
  call: RouteCall<unknown>,
  name: string,
  providers: readonly Provider[] = [],
): Promise<PackageNotes> {
  const purpose = call.repository.record.settings?.audit === 'off' ? 'strict' : purposeOf(call)
  if (purpose === 'strict' || call.audit()?.isComplete) return {}
  const mirrors = providers.filter(({ member }) => member.record.type === 'remote')
  const isTold = mirrors.length > 0 && mirrors.every(({ told }) => Array.isArray(told.advisories))
  const isOwn = providers.length > 0 && mirrors.length === 0
  if (!isTold && !isOwn && (await willAuditAnswer(call, name, mirrors, purpose === 'update'))) return {}
  const told = mirrors.flatMap((one) => objectsIn(one.told.advisories))
  const isChecked = isTold || (isOwn && call.repository.virtual?.hasRemoteMember)
  return {
    'security-advisories': await withOwnAdvisories(call, name, told),
    ...(!isChecked && { warning: `${name} was not audited, because nobody here can be asked about its advisories` }),
  }
}

/** Follows the rules by which upstreams are told names (protocol/registry/serving/upstream-questions.ts), from what this machine has recorded. */
async function willAuditAnswer(
  call: RouteCall<unknown>,
  name: string,
  mirrors: readonly Provider[],
  isLenient: boolean,
): Promise<boolean> {
  const { repository } = call
  if (!call.canConsult || repository.upstream?.freshness(name)?.stale) return false
  if (isLenient || mirrors.some(({ told }) => told.hasAuditService)) return true
  const remotes = membersOf(repository).filter(({ record }) => record.type === 'remote')
  const [provider] = mirrors
  const earlier = provider
    ? remotes.slice(
        0,
        remotes.findIndex(({ key }) => key === provider.member.key),
      )
    : remotes
  for (const member of earlier)
    if (!member.screen?.reserves(name) && (await hasAuditService(member))) return !(await isPublishedHere(call, name))
  return false
}

/** Each listing records this, so the package of any cached file tells. */
async function hasAuditService(member: Repository): Promise<boolean> {
  const [any] = await member.files({ limit: 1 })
  const known = any && (await member.package(any.package).catch(ignoreOutage))
  return fieldsIn(known?.meta ?? '').hasAuditService === true
}

async function isPublishedHere(call: RouteCall<unknown>, name: string): Promise<boolean> {
  for (const { record } of call.readable(call.repository.record.format))
    if (record.type === 'local' && (await call.elsewhere(record.key, name)?.package(name))) return true
  return false
}
