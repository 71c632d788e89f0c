/**
 * Changes repositories and their members. A repository's administrators may describe and publish it; its quota, addresses,
 * upstream and rules are reserved for system administrators.
 */

import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { ownFormatName } from '../../../protocol/format/own-name.js'
import { siteUrl } from '../../../protocol/http/request.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API, seenMembers } from '../../../protocol/rest/api/reads.js'
import {
  asReadField,
  FORMER_RULE_NAMES,
  withCurrentNames,
  withEditedNames,
} from '../../../protocol/rest/shapes/former-names.js'
import {
  addressFields,
  memberList,
  mergeRemoteMembers,
  publishTo,
  repositoryJson,
  repositoryShape,
} from '../../../protocol/rest/shapes/records.js'
import { givenRepositoryType } from '../../../protocol/rest/shapes/repository-type.js'
import { changedRules, checkNewRules, givesRules, ruleFields } from '../../../protocol/rest/shapes/rule-fields.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { parsePemKeys } from '../index-sets/pem-keys.js'
import { parseKeys } from '../openpgp/public-keys.js'
import type { OtherCredentialChanges, UpstreamCredential } from '../upstream/credentials.js'
import { changedFields } from './changed-fields.js'
import type { Repositories } from './repositories.js'

type NamedBlock = Partial<Record<'name' | 'versions' | 'digest' | 'licence', string | null | undefined>>

const NOTE_CHARACTERS = 500

const quota = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER).nullable()
const name = z.string().min(1).max(200)
const description = z.string().max(4000)
const upstream = z.string().min(1).max(2048)
const mirrors = z
  .array(upstream)
  .max(10)
  .meta({ description: 'Tried in order for the same paths while upstream_url is unavailable' })
/** Headers that requests to the upstream set themselves. Any other header may carry credentials. */
const NOT_FOR_CREDENTIALS = [
  ...['host', 'connection', 'content-length', 'transfer-encoding', 'upgrade', 'te', 'trailer', 'expect', 'keep-alive'],
  ...['accept', 'accept-encoding', 'range', 'if-none-match', 'if-modified-since', 'proxy-authorization', 'user-agent'],
]
const upstreamKeys = z.string().max(524_288).nullable().meta({
  description:
    'OpenPGP keys in ASCII armour (Debian, RPM), or RSA keys in PEM (Alpine). New indexes of the upstream are accepted only if one of them signed these. Not returned; null removes them',
})
const project = z.string().min(1).max(63).nullable()
const ttl = z.number().int().min(0).max(31_536_000)
/** The primary sends news at least every 15 s, so a connected node never reaches the minimum. */
const staleness = z
  .number()
  .int()
  .min(60)
  .max(315_360_000)
  .nullable()
  .meta({ description: 'Not for virtual repositories, whose members have their own; null: no limit' })
const immutable = z.array(z.string().min(1).max(128)).max(100).meta({
  description:
    'Globs for tags that cannot be changed once set: moving or deleting one is refused with 409. !GLOB makes an exception',
})
/** These credentials can be written but never read. */
export const upstreamAuth = z
  .union([
    z.strictObject({
      username: z
        .string()
        .min(1)
        .max(256)
        .regex(/^[^:]*$/),
      password: z.string().max(1024),
    }),
    z.strictObject({
      token: z
        .string()
        .min(1)
        .max(8192)
        .regex(/^[\x21-\x7e]+$/),
    }),
    z.strictObject({
      header: z
        .string()
        .max(64)
        .regex(/^[A-Za-z][A-Za-z0-9-]*$/)
        .refine((header) => !NOT_FOR_CREDENTIALS.includes(header.toLowerCase()), 'is not for credentials'),
      value: z
        .string()
        .min(1)
        .max(8192)
        .regex(/^[\x20-\x7e]+$/),
    }),
  ])
  .nullable()
  .meta({
    description:
      'Credentials for the upstream: Basic, bearer or a custom header. They are never returned; null removes them',
  })
type UpstreamAuth = NonNullable<z.output<typeof upstreamAuth>>
const folder = z
  .string()
  .max(2048)
  .refine(
    (text) => /^https?:\/\/[^@?#]+$/.test(text) && URL.canParse(text),
    'must be an http or https address without credentials or a query',
  )
const [basic, bearer, custom] = upstreamAuth.unwrap().options
const otherAuth = z
  .record(
    z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/),
    z.union([basic.extend({ url: folder }), bearer.extend({ url: folder }), custom.extend({ url: folder })]).nullable(),
  )
  .meta({
    description:
      'Credentials for other hosts at which the upstream has its files, under names of your choice. Each is sent only to addresses below its url, and is never returned; null removes one',
  })
const setting = z.union([z.string().max(4096), z.number(), z.null()])

/** Describes the settings that the formats offer. */
function settingsOf(formats: readonly Format[]) {
  const offered = formats.flatMap(({ name: format, settings = {} }) =>
    Object.entries(settings).map(([name, { description }]) => `${name} (${format}): ${description}`),
  )
  const text = `By format, most of them for local repositories only; null removes a setting. ${offered.join('. ')}`
  return z.record(z.string().max(64), setting).optional().meta({ description: text })
}

export function repositoryEndpoints(parts: {
  repositories: Repositories
  metadata: Metadata
  gate: Gate
  formats: readonly Format[]
}) {
  const { repositories, metadata, gate, formats } = parts
  const fields = {
    name: name.optional(),
    description: description.optional(),
    is_public: z.boolean().optional(),
    project: project.optional(),
    allow_redeploy: z.boolean().optional(),
    immutable_tags: immutable.optional(),
    quota_bytes: quota.optional(),
    upstream_url: upstream.nullable().optional(),
    upstream_mirrors: mirrors.optional(),
    upstream_auth: upstreamAuth.optional(),
    upstream_other_auth: otherAuth.optional(),
    upstream_keys: upstreamKeys.optional(),
    metadata_ttl_seconds: ttl.nullable().optional(),
    max_staleness_seconds: staleness.optional(),
    merge_remote_members: mergeRemoteMembers,
    publish_to: publishTo,
    settings: settingsOf(formats),
    ...addressFields,
    ...ruleFields,
    ...asReadField,
  }
  return [
    endpoint({
      name: 'repositories.create',
      method: 'POST',
      path: `${API}/repositories`,
      summary: 'Creates a repository',
      access: 'administrator',
      body: z.strictObject({
        key: z.string().min(1).max(200),
        format: z.string().min(1).max(64),
        repo_type: givenRepositoryType.default('local'),
        ...fields,
        members: z.array(z.string().max(63)).max(100).optional(),
      }),
      reply: repositoryShape,
      status: 201,
      handle: async ({ body, principal, request, response, note }) => {
        note.created = body.key
        const format = ownFormatName(formats, body.format)
        const { key, repo_type, is_public, allow_redeploy, quota_bytes, ...others } = body
        const { upstream_url, upstream_mirrors, upstream_auth, metadata_ttl_seconds, immutable_tags, ...rest } = others
        const { name, description, members } = rest
        checkNewRules(
          formats.find((one) => one.name === format),
          { type: repo_type },
          body,
        )
        const draft = {
          name,
          description,
          members,
          key,
          format,
          type: repo_type,
          public: is_public,
          project: body.project ?? undefined,
          redeploy: allow_redeploy,
          immutableTags: immutable_tags,
          quota: quota_bytes ?? undefined,
          upstream: upstream_url ?? undefined,
          mirrors: upstream_mirrors,
          upstreamKeys: checkedKeys(body.upstream_keys, format, formats),
          metadataTtlSeconds: metadata_ttl_seconds ?? undefined,
          maxStalenessSeconds: body.max_staleness_seconds ?? undefined,
          credential: upstream_auth ? credentialOf(upstream_auth) : undefined,
          otherCredentials: body.upstream_other_auth && otherCredentialsOf(body.upstream_other_auth),
          rules: changedRules(undefined, withCurrentNames(FORMER_RULE_NAMES, body)),
          settings: body.settings,
          formerNames: body.former_names,
          hosts: body.hosts,
          mirrorOf: body.mirror_of,
          mergesUpstreams: body.merge_remote_members,
          publishTo: body.publish_to,
        }
        const record = await repositories.create(draft, principal.name)
        response.headers.location = `${API}/repositories/${key}`
        return repositoryJson(record, {
          origin: siteUrl(request),
          usedBytes: 0,
          inspects: true,
          members: record.members,
        })
      },
    }),
    endpoint({
      name: 'repositories.update',
      method: 'PATCH',
      path: `${API}/repositories/{key}`,
      summary: 'Changes a repository. Its key, format and type cannot be changed',
      access: { repository: 'admin' },
      body: z.strictObject({
        ...fields,
        // Accepted so that clients can send back a document that they have read; refused if they differ.
        key: z.string().optional(),
        format: z.string().optional(),
        repo_type: givenRepositoryType.optional(),
        members: z.array(z.string()).optional(),
        created_at: z.string().optional(),
        snapshot_of: z.string().optional(),
        // Ignored, since they depend on when and where the document was read.
        url: z.string().optional(),
        used_bytes: z.number().nullable().optional(),
      }),
      reply: repositoryShape,
      handle: async ({ repository, body: sent, principal, request, note }) => {
        const shown = (record: RepositoryRecord) => {
          const members = seenMembers({ metadata, gate }, principal, record).map(({ member_key }) => member_key)
          return repositoryJson(record, { origin: siteUrl(request), inspects: true, members })
        }
        if (ownFormatName(formats, sent.format) === repository.format) sent.format = repository.format
        const body = changedFields(withEditedNames(FORMER_RULE_NAMES, sent), shown(repository))
        Object.assign(note, changeNote(body, shown(repository).blocked ?? []))
        refuseFixed(repository, body)
        if (body.publish_to) refuseUnseen(body.publish_to, principal, metadata, gate)
        const { quota_bytes, max_staleness_seconds, upstream_url, upstream_mirrors, upstream_auth, upstream_keys } =
          body
        const upstreams = [
          upstream_url,
          upstream_mirrors,
          upstream_auth,
          upstream_keys,
          body.upstream_other_auth,
          body.merge_remote_members,
        ]
        const system = [quota_bytes, max_staleness_seconds, ...upstreams, body.former_names, body.hosts, body.mirror_of]
        const moves = body.project !== undefined && body.project !== (repository.project ?? null)
        const isSystem = moves || system.some((field) => field !== undefined) || givesRules(body)
        if (isSystem && !gate.mayAdminister(principal))
          throw new RegistryError(
            'forbidden',
            'Only a system administrator changes quotas, staleness bounds, projects, addresses, upstreams and rules',
          )
        checkNewRules(
          formats.find(({ name }) => name === repository.format),
          repository,
          body,
        )
        const changes = {
          name: body.name,
          description: body.description,
          public: body.is_public,
          project: body.project,
          redeploy: body.allow_redeploy,
          immutableTags: body.immutable_tags,
          quota: body.quota_bytes,
          upstream: body.upstream_url ?? undefined,
          mirrors: body.upstream_mirrors,
          upstreamKeys: checkedKeys(upstream_keys, repository.format, formats),
          metadataTtlSeconds: body.metadata_ttl_seconds ?? undefined,
          maxStalenessSeconds: body.max_staleness_seconds,
          credential: body.upstream_auth && credentialOf(body.upstream_auth),
          otherCredentials: body.upstream_other_auth && otherCredentialsOf(body.upstream_other_auth),
          settings: body.settings,
          formerNames: body.former_names,
          hosts: body.hosts,
          mirrorOf: body.mirror_of,
          mergesUpstreams: body.merge_remote_members,
          publishTo: body.publish_to,
        }
        // The fields that were not sent keep what others have changed since the request began.
        const withRules = async ({ rules }: RepositoryRecord) => {
          await request.requireUnchanged?.()
          return givesRules(body)
            ? { ...changes, rules: changedRules(rules, withCurrentNames(FORMER_RULE_NAMES, body)) ?? null }
            : changes
        }
        return shown(await repositories.update(repository.key, withRules, principal.name))
      },
    }),
    endpoint({
      name: 'repositories.delete',
      method: 'DELETE',
      path: `${API}/repositories/{key}`,
      summary: 'Removes a repository and everything in it',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params, principal }) => repositories.remove(params.key, principal.name),
    }),
    ...memberEndpoints(repositories, metadata, gate),
  ]
}

function memberEndpoints(repositories: Repositories, metadata: Metadata, gate: Gate) {
  return [
    endpoint({
      name: 'members.add',
      method: 'POST',
      path: `${API}/repositories/{key}/members`,
      summary: 'Adds a member to a virtual repository, or changes its priority. Lower numbers come first',
      access: { repository: 'admin' },
      body: z.strictObject({
        member_key: z.string().min(1).max(63),
        priority: z.number().int().min(0).max(1_000_000).optional(),
      }),
      reply: memberList,
      status: 201,
      handle: async ({ repository, body, principal, note }) => {
        note.member = body.member_key
        refuseUnseen(body.member_key, principal, metadata, gate)
        const record = await repositories.addMember(repository.key, body.member_key, body.priority, principal.name)
        return { items: seenMembers({ metadata, gate }, principal, record) }
      },
    }),
    endpoint({
      name: 'members.remove',
      method: 'DELETE',
      path: `${API}/repositories/{key}/members/{member_key}`,
      summary: 'Removes a member from a virtual repository',
      access: { repository: 'admin' },
      reply: 'empty',
      handle: async ({ repository, params, principal }) => {
        const members = seenMembers({ metadata, gate }, principal, repository)
        if (!members.some(({ member_key }) => member_key === params.member_key))
          throw new RegistryError(
            'missing',
            `${params.member_key} is not a member of ${repository.key} that you may see`,
          )
        await repositories.removeMember(repository.key, params.member_key, principal.name)
      },
    }),
  ]
}

export function credentialOf(auth: UpstreamAuth): UpstreamCredential {
  if ('header' in auth) return { kind: 'header', ...auth }
  return 'token' in auth ? { kind: 'bearer', ...auth } : { kind: 'basic', ...auth }
}

function otherCredentialsOf(given: z.output<typeof otherAuth>): OtherCredentialChanges {
  const split = ({ url, ...auth }: UpstreamAuth & { url: string }) => ({ url, credential: credentialOf(auth) })
  return Object.fromEntries(Object.entries(given).map(([name, one]) => [name, one && split(one)]))
}

/** Throws `invalid` for keys that would never be used. */
function checkedKeys(keys: string | null | undefined, format: string, formats: readonly Format[]): string | undefined {
  if (!keys) return keys === undefined ? undefined : ''
  const support = formats.find(({ name }) => name === format)?.upstream?.indexSets
  if (support?.pemSigned) parsePemKeys(keys)
  else if (support?.signed) parseKeys(keys)
  else throw new RegistryError('invalid', `Upstreams of the format ${format} have no signed indexes`)
  return keys
}

/** Hidden repositories must be indistinguishable from missing ones. */
function refuseUnseen(key: string, principal: Principal, metadata: Metadata, gate: Gate): void {
  const record = metadata.repository(key)
  if (!record || !gate.sees(principal, record))
    throw new RegistryError('invalid', `There is no repository ${key}`, { code: 'member_missing' })
}

/** Throws `invalid` for fields that cannot be changed, or are changed by other endpoints. */
function refuseFixed({ key }: RepositoryRecord, changed: object): void {
  const fixed = ['key', 'format', 'repo_type', 'snapshot_of', 'created_at'].filter((field) => field in changed)
  if (fixed.length > 0)
    throw new RegistryError('invalid', `${fixed.join(' and ')} cannot be changed; make another repository`, {
      code: 'immutable_field',
    })
  if ('members' in changed)
    throw new RegistryError('invalid', `Members are added and removed at ${API}/repositories/${key}/members`)
  if ('upstream_url' in changed && changed.upstream_url === null)
    throw new RegistryError('invalid', 'A remote repository needs an upstream_url')
}

/** For the audit trail: the names of the changed fields, whose values may be secrets, and the blocks that come and go. */
function changeNote(
  body: { blocked?: readonly NamedBlock[] | null | undefined },
  before: readonly NamedBlock[],
): Record<string, string> {
  const labels = (rules: readonly NamedBlock[]) =>
    rules.map(({ name, versions, digest, licence }) => [name, versions, digest, licence].filter(Boolean).join(' '))
  const [old, now] = [labels(before), labels(body.blocked === undefined ? before : (body.blocked ?? []))]
  const only = (some: string[], others: string[]) =>
    some
      .filter((one) => !others.includes(one))
      .join(', ')
      .slice(0, NOTE_CHARACTERS)
  const note = { fields: Object.keys(body).join(', '), blocked: only(now, old), unblocked: only(old, now) }
  return Object.fromEntries(Object.entries(note).filter(([, text]) => text !== ''))
}
