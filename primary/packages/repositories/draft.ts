/** What can be set on a new repository or changed on an existing one, and which combinations are refused. */

import type {
  RepositoryRecord,
  RepositoryRules,
  RepositoryType,
  RetentionPolicy,
} from '../../../protocol/contract/records/repositories.js'
import type { Grammar } from '../../../protocol/format/grammar.js'
import { Retention } from '../../../protocol/registry/retention/retention.js'
import { RuleSet } from '../../../protocol/registry/rules/rule-set.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { OtherCredentialChanges, UpstreamCredential } from '../upstream/credentials.js'
import { MAX_MEMBERS } from './members.js'
import type { NameChanges } from './other-names.js'
import type { SettingChanges } from './setting-changes.js'

export interface RepositoryDraft extends NameChanges {
  key: string
  format: string
  type: RepositoryType
  name?: string | undefined
  description?: string | undefined
  public?: boolean | undefined
  project?: string | undefined
  redeploy?: boolean | undefined
  /** For local repositories only. */
  immutableTags?: string[] | undefined
  quota?: number | undefined
  upstream?: string | undefined
  mirrors?: string[] | undefined
  /** '' removes the keys. */
  upstreamKeys?: string | undefined
  metadataTtlSeconds?: number | undefined
  /** Not for virtual repositories. */
  maxStalenessSeconds?: number | undefined
  /** null removes the credential. */
  credential?: UpstreamCredential | null | undefined
  otherCredentials?: OtherCredentialChanges | undefined
  /** null removes a setting. */
  settings?: SettingChanges | undefined
  rules?: RepositoryRules | undefined
  members?: string[] | undefined
  /** For virtual repositories only. Default: as is usual in the format. */
  mergesUpstreams?: boolean | undefined
  /** The member that takes the publishes of a virtual repository. null: none does. */
  publishTo?: string | null | undefined
}

/** `null` unsets a field. */
export type RepositoryChanges = Partial<
  Pick<
    RepositoryDraft,
    | 'name'
    | 'description'
    | 'public'
    | 'redeploy'
    | 'immutableTags'
    | 'upstream'
    | 'mirrors'
    | 'upstreamKeys'
    | 'metadataTtlSeconds'
    | 'credential'
    | 'otherCredentials'
    | 'mergesUpstreams'
    | 'publishTo'
    | 'settings'
    | keyof NameChanges
  >
> & {
  quota?: number | null | undefined
  maxStalenessSeconds?: number | null | undefined
  /** null takes the repository out of its project. */
  project?: string | null | undefined
  rules?: RepositoryRules | null | undefined
  retention?: RetentionPolicy | null | undefined
  signatures?: RepositoryRecord['signatures'] | null
}

/** The kinds of repositories that this program offers. */
export interface OfferedRepositories {
  /** Names of the formats that exist. */
  formats: readonly string[]
  /** Formats that can be read from an upstream. Default: all. */
  remoteFormats?: readonly string[]
  /** Types of repositories that this program serves. */
  types: readonly RepositoryType[]
}

const KEY = /^[a-z0-9][a-z0-9._-]{0,62}$/
const RESERVED = ['api', 'health', 'ready', 'metrics', 'v2', 'artifactory', 'repository', 'fleet', 'admin']
const OF_REMOTE = [
  'upstream',
  'mirrors',
  'upstreamKeys',
  'metadataTtlSeconds',
  'credential',
  'otherCredentials',
] as const

/** Throws `invalid`, or `conflict` if the key is taken. */
export function checkDraft(
  { key, format, type, upstream, members, ...more }: RepositoryDraft,
  {
    metadata,
    formats,
    types,
    remoteFormats,
  }: OfferedRepositories & { metadata: Pick<Metadata, 'repository' | 'access'> },
): void {
  checkKey(key, { metadata, formats })
  if (!formats.includes(format))
    throw new RegistryError('invalid', `There is no format "${format}"; there are ${formats.join(', ')}`, {
      code: 'format_unknown',
    })
  if (!types.includes(type))
    throw new RegistryError('invalid', `Repositories of type ${type} are not offered here`, { code: 'type_unknown' })
  if (type === 'remote' && remoteFormats?.includes(format) === false)
    throw new RegistryError('invalid', `${format} cannot be read from an upstream here`, { code: 'type_unknown' })
  if (type === 'remote' && upstream === undefined)
    throw new RegistryError('invalid', 'A remote repository needs an upstream_url')
  checkFields(type, { upstream, ...more })
  if (type !== 'virtual' && members && members.length > 0)
    throw new RegistryError('invalid', 'Only a virtual repository has members')
  if ((members?.length ?? 0) > MAX_MEMBERS)
    throw new RegistryError('invalid', `A virtual repository has at most ${MAX_MEMBERS} members`)
  if (new Set(members).size !== (members?.length ?? 0)) throw new RegistryError('invalid', 'A member is named twice')
}

/** Throws `invalid`, or `conflict` if the key is taken. */
export function checkKey(
  key: string,
  { metadata, formats }: { metadata: Pick<Metadata, 'repository' | 'access'>; formats: readonly string[] },
): void {
  if (!KEY.test(key))
    throw new RegistryError(
      'invalid',
      'A key is 1 to 63 of a-z, 0-9, ".", "_" and "-", and begins with a letter or digit',
      { code: 'key_invalid' },
    )
  if (RESERVED.includes(key) || formats.includes(key))
    throw new RegistryError('invalid', `The key ${key} is reserved`, { code: 'key_reserved' })
  if (metadata.repository(key))
    throw new RegistryError('conflict', `There is a repository ${key} already`, { code: 'repository_exists' })
  refuseCacheKey(key, metadata)
}

/** Grants and scopes name build caches and repositories alike, so a name cannot stand for both. */
export function refuseCacheKey(name: string, metadata: Pick<Metadata, 'access'>): void {
  if (metadata.access('buildCache', name))
    throw new RegistryError('conflict', `There is a build cache ${name} already`, { code: 'cache_exists' })
}

/** Refuses fields that repositories of this type do not have. */
export function checkFields(type: RepositoryType, fields: RepositoryChanges | RepositoryDraft): void {
  if (type !== 'remote' && OF_REMOTE.some((field) => fields[field] !== undefined))
    throw new RegistryError('invalid', 'Only a remote repository has an upstream_url and what belongs to it')
  if (type !== 'local' && fields.immutableTags !== undefined)
    throw new RegistryError('invalid', 'Only a local repository has immutable_tags: the tags of others are theirs')
  if (type !== 'virtual' && fields.mergesUpstreams)
    throw new RegistryError('invalid', 'Only a virtual repository has remote members that it can merge')
  if (type !== 'virtual' && fields.publishTo)
    throw new RegistryError('invalid', 'Only a virtual repository hands publishes to a member (publish_to)')
  if (type === 'virtual' && typeof fields.quota === 'number')
    throw new RegistryError('invalid', 'A virtual repository holds nothing itself: set quota_bytes on its members')
  if (type === 'virtual' && fields.maxStalenessSeconds !== undefined)
    throw new RegistryError('invalid', 'A virtual repository has no max_staleness_seconds: each member has its own')
}

/** Throws `invalid` for rules that cannot be understood, or that would never have an effect. */
export function checkRules(
  { key, format, type, rules }: RepositoryRecord,
  grammar?: (format: string) => Grammar | undefined,
): void {
  if (!rules) return
  if (type === 'local' && rules.cooldownDays > 0)
    throw new RegistryError('invalid', 'A minimum age is for what upstreams publish: set it on a remote or virtual one')
  if (type === 'local' && rules.reservedNames.length > 0)
    throw new RegistryError('invalid', 'A local repository looks nothing up: reserve names on a remote or virtual one')
  if (type !== 'virtual' && rules.mergedNames.length > 0)
    throw new RegistryError('invalid', 'Only a virtual repository has members whose names it can merge')
  if (type === 'virtual' && rules.holdsNew)
    throw new RegistryError(
      'invalid',
      'A virtual repository has no versions of its own: quarantine them in its members',
    )
  new RuleSet(key, rules, grammar?.(format))
}

/** Throws `invalid` if a rule does not fit the repository's format. */
export function checkRetention(
  { format, type, retention }: RepositoryRecord,
  grammar?: (format: string) => Grammar | undefined,
): void {
  if (!retention) return
  if (type === 'virtual')
    throw new RegistryError('invalid', 'A virtual repository holds nothing itself: set retention rules on its members')
  new Retention([retention], grammar?.(format))
}

/** Refuses credentials in the address, where they would be replicated and logged. They have a field of their own. */
export function checkUpstream(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (!url || !['http:', 'https:'].includes(url.protocol))
    throw new RegistryError('invalid', 'upstream_url must be an http or https address')
  if (url.username !== '' || url.password !== '')
    throw new RegistryError('invalid', 'upstream_url must not hold credentials')
  if (url.hash !== '') throw new RegistryError('invalid', 'upstream_url must not have a fragment')
  return url.href
}
