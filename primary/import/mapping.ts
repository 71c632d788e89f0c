/** Decides what the repositories of a source become here: their keys, their settings, and what stands in the way. */

import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { EVERY_HOST } from '../../protocol/registry/serving/other-names.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkDraft, checkUpstream } from '../packages/repositories/draft.js'
import { checkNames, offeredBy } from './apply.js'
import type { ImportParts } from './parts.js'
import type { PlannedRepository } from './plan.js'
import { ASK_FOR_HOST, hostsOf } from './root-host.js'
import type { SourceRepository } from './source.js'
import type { AgreedSettings } from './source-settings.js'
import type { ImportVisibility } from './visibility.js'

export interface MappedRepository {
  source: SourceRepository
  planned: PlannedRepository
  notes: string[]
}

type MappingParts = Pick<ImportParts, 'metadata' | 'formats'>

/**
 * `earlier`: the entries of the applied plan. They stay as they were edited, except for settings that the source has changed since.
 * A repository whose source has become private becomes private, too, but none is opened. `host`: the name by which clients know the source.
 */
export function mapRepositories(
  parts: MappingParts,
  repositories: readonly SourceRepository[],
  earlier: readonly PlannedRepository[],
  visibility: Pick<ImportVisibility, 'whyPrivate'>,
  agreed: AgreedSettings,
  host?: string,
): MappedRepository[] {
  const taken = new Set(earlier.map(({ key }) => key))
  const kept = new Map(earlier.map((one) => [one.from, one]))
  const names = new Set(repositories.map(({ name }) => name))
  const mapped = repositories.map((source): MappedRepository => {
    const notes = [...(source.losses ?? [])]
    const before = kept.get(source.name)
    const closing = before && visibility.whyPrivate(before, source)
    if (before && closing)
      return {
        source,
        planned: { ...before, public: false },
        notes: [`${closing}, so this plan says public: false`, ...notes],
      }
    if (before) return { source, planned: before, notes }
    const { name, type, format } = source
    const refusal = source.refusal ?? refusalOf(parts, source)
    if (refusal !== undefined)
      return {
        source,
        planned: { from: name, key: plainKey(name), type, format, skip: true },
        notes: [refusal, ...notes],
      }
    // A name that is already a valid key is reserved for the repository that has that name.
    const key = keyFor(parts, source, (one) => taken.has(one) || (one !== name && names.has(one)), notes)
    taken.add(key)
    const planned = {
      ...plannedFor(parts, source, key),
      ...otherNames(parts, source, key, hostsOf(source, host), notes),
    }
    return { source, planned, notes: [...notes, ...consequences(parts, source, key)] }
  })
  const entries = [...earlier, ...mapped.map(({ planned }) => planned)]
  const keys = new Map(entries.map(({ from, key, skip }) => [from, skip ? undefined : key]))
  for (const { source, planned, notes } of mapped) {
    if (planned.type !== 'virtual' || planned.skip || kept.has(planned.from)) continue
    const members = source.settings?.members ?? []
    planned.members = [...new Set(members.flatMap((name) => keys.get(name) ?? []))]
    for (const name of members) if (!keys.get(name)) notes.push(`Its member ${name} does not come along`)
    const { publishTo } = source.settings ?? {}
    planned.publish_to = publishTo && keys.get(publishTo)
    if (publishTo && !planned.publish_to) notes.push(`It takes no publishes, because ${publishTo} does not come along`)
    // Only a direct member can take publishes. Naming a nested one again at the end changes nothing for readers.
    if (planned.publish_to && members.length > 0 && !planned.members.includes(planned.publish_to))
      planned.members.push(planned.publish_to)
  }
  for (const one of mapped) takeChanges(one, agreed, keys)
  return mapped
}

/** `keys`: the keys of the repositories that come along, by their names at the source. */
function takeChanges(mapped: MappedRepository, agreed: AgreedSettings, keys: Map<string, string | undefined>): void {
  const { source, planned, notes } = mapped
  const { public: _, ...changes } = agreed.compare(source)
  if (changes.members) {
    const keysOf = (names: string[]) => names.flatMap((name) => keys.get(name) ?? [])
    const [before, edited] = [keysOf(agreed.membersOf(source.name)), planned.members ?? []]
    // Members that an administrator has taken out of the plan stay out, and those that were added stay in.
    const wanted = keysOf(changes.members).filter((key) => edited.includes(key) || !before.includes(key))
    changes.members = [...new Set([...wanted, ...edited.filter((key) => !before.includes(key))])]
  }
  if (changes.publish_to) changes.publish_to = keys.get(changes.publish_to)
  mapped.planned = { ...planned, ...changes }
  const { publish_to: target, members = [] } = mapped.planned
  if (target && changes.publish_to && !members.includes(target)) mapped.planned.members = [...members, target]
  for (const field of Object.keys(changes)) notes.push(`The source has changed ${field}, and this plan follows it`)
}

function refusalOf({ formats }: MappingParts, { type, format, settings }: SourceRepository): string | undefined {
  const known = formats.find(({ name }) => name === format)
  if (!known) return `Cairn has no format ${format}`
  if (type !== 'remote') return undefined
  if (!known.upstream) return `Cairn cannot read ${format} from an upstream`
  return faultOf(() => checkUpstream(settings?.upstream ?? ''))
}

function keyFor(
  parts: MappingParts,
  source: SourceRepository,
  isTaken: (key: string) => boolean,
  notes: string[],
): string {
  const plain = plainKey(source.name)
  const whyNot = (key: string): string | undefined => {
    if (isTaken(key)) return `Another repository of the source becomes ${key}`
    const present = parts.metadata.repository(key)
    if (present) return collisionWith(present, source)
    const draft = { key, format: source.format, type: 'local' } as const
    return faultOf(() => checkDraft(draft, offeredBy(parts)))
  }
  const reason = whyNot(plain)
  let key = plain
  for (let number = 2; whyNot(key) !== undefined; number++) key = `${plain.slice(0, 56)}-${number}`
  if (key !== source.name)
    notes.push(`${reason ?? 'A key has only a-z, 0-9, ".", "_" and "-"'}, so this one is called ${key}`)
  return key
}

/** undefined: the two can be one repository. */
function collisionWith(present: RepositoryRecord, { type, format, settings }: SourceRepository): string | undefined {
  const { key } = present
  if (present.snapshot) return `${key} is a snapshot here`
  if (present.type !== type || present.format !== format)
    return `${key} is a ${present.type} ${present.format} repository here`
  if (present.public && !settings?.public) return `${key} is public here`
  if (type === 'remote' && present.upstream !== checkUpstream(settings?.upstream ?? ''))
    return `${key} has another upstream here`
  return type === 'virtual' ? `${key} has its own members here` : undefined
}

function plainKey(name: string): string {
  const key = name.toLowerCase().replace(/[^a-z0-9._-]+/g, '-')
  return key.replace(/^[._-]+/, '').slice(0, 63) || 'imported'
}

function plannedFor(parts: MappingParts, source: SourceRepository, key: string): PlannedRepository {
  const { name, type, format, settings = {} } = source
  const [isLocal, isRemote] = [type === 'local', type === 'remote']
  return {
    from: name,
    key,
    type,
    format,
    description: settings.description?.slice(0, 4096) || undefined,
    public: settings.public ?? false,
    redeploy: isLocal ? settings.redeploy : (type === 'remote' && settings.redeploy) || undefined,
    immutable_tags: isLocal ? settings.immutableTags : undefined,
    quota_bytes: (type !== 'virtual' && settings.quota) || undefined,
    settings: isLocal ? settings.format : settingsOfType(parts, source),
    reserved_names: settings.reservedNames?.length ? settings.reservedNames : undefined,
    merged_names: settings.mergedNames?.length ? settings.mergedNames : undefined,
    merge_remote_members: type === 'virtual' ? settings.mergesUpstreams : undefined,
    upstream_url: isRemote ? settings.upstream : undefined,
    metadata_ttl_seconds: isRemote ? settings.metadataTtlSeconds : undefined,
    upstream_auth: isRemote ? settings.credential : undefined,
  }
}

/** Other registries give remote repositories settings that only local ones have here, such as Maven's version policy. */
function settingsOfType(
  { formats }: MappingParts,
  { format, type, settings }: SourceRepository,
): PlannedRepository['settings'] {
  const offered = formats.find(({ name }) => name === format)?.settings
  const kept = Object.entries(settings?.format ?? {}).filter(
    ([name]) => offered?.[name]?.isForAllTypes || (type === 'remote' && offered?.[name]?.isForRemote),
  )
  return kept.length > 0 ? Object.fromEntries(kept) : undefined
}

/** The names by which clients of the source go on reaching the repository. */
function otherNames(
  parts: MappingParts,
  { name, type, format, settings = {} }: SourceRepository,
  key: string,
  wantedHosts: readonly string[],
  notes: string[],
): Pick<PlannedRepository, 'former_names' | 'hosts'> {
  const usable = (field: 'formerNames' | 'hosts', names: readonly string[]) => {
    const found = [...new Set(names)].filter((one) => {
      const fault = faultOf(() => checkNames(parts, { key, type, format, [field]: [one] }))
      if (fault !== undefined) notes.push(`Clients that use the name ${one} must be changed: ${fault}`)
      return fault === undefined
    })
    return found.length > 0 ? found : undefined
  }
  const formerNames = [name, ...(settings.formerNames ?? [])].filter((one) => one !== key)
  const names = { former_names: usable('formerNames', formerNames), hosts: usable('hosts', wantedHosts) }
  if (names.hosts?.includes(EVERY_HOST)) notes.unshift(ASK_FOR_HOST)
  return names
}

/** Lists the consequences that an administrator would not expect. */
function consequences({ metadata, formats }: MappingParts, source: SourceRepository, key: string): string[] {
  const { type, format, settings } = source
  const present = metadata.repository(key)
  const isSigned = type !== 'remote' && formats.find(({ name }) => name === format)?.indexSets?.keyType !== undefined
  const notes = [
    present && `${key} exists here. It keeps its settings and everything that it holds`,
    present?.retention && 'Its retention rules will count from the original dates',
    isSigned && 'Cairn signs its indexes with a key of its own, which clients must trust before the switch',
    type === 'remote' && 'What the source has cached is not copied, but fetched from the upstream when it is needed',
    type === 'remote' &&
      settings?.credential &&
      'The source masks the secret for the upstream, so applying asks for it',
  ]
  return notes.filter((note) => typeof note === 'string')
}

function faultOf(check: () => unknown): string | undefined {
  try {
    check()
    return undefined
  } catch (error) {
    if (error instanceof RegistryError) return error.message
    throw error
  }
}
