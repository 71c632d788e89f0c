/** Representation of records in the REST API: schemas for the OpenAPI document, and functions that create the values. */

import { z } from 'zod'
import type { FileRecord } from '../../contract/records/packages.js'
import type { TokenRecord, UserRecord } from '../../contract/records/people.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { encodePath } from '../../http/path.js'
import type { TokenUse } from '../../registry/access/uses.js'
import { EXPECTED_TIME, momentIn } from '../../runtime/moment.js'
import { stalenessBound } from '../../stores/snapshots/snapshot.js'
import { asReadField, FORMER_PUBLISH_NAMES, withFormerSchemas } from './former-names.js'
import { pageOf } from './page.js'
import { ruleFields, rulesJson } from './rule-fields.js'
import { time } from './time.js'

export { time }

/** A time that people type. Its value is ISO 8601 in UTC. */
export const typedMoment = z
  .string()
  .meta({ format: 'date-time', description: 'ISO 8601; UTC if it names no zone' })
  .transform((text, context) => {
    const moment = momentIn(text)
    if (moment === undefined) context.addIssue({ code: 'custom', message: `must be ${EXPECTED_TIME}` })
    return moment ?? z.NEVER
  })

export const actions = z.enum(['read', 'write', 'delete', 'admin', 'audit'])

const settingsShape = z.record(z.string().max(64), z.union([z.string().max(256), z.number()]))

const names = (description: string) => z.array(z.string().min(1).max(260)).max(100).optional().meta({ description })

/** What a repository is called besides its key. */
export const addressFields = {
  former_names: names('Names that lead here wherever the key does, such as the name in another registry'),
  hosts: names(
    'Hosts whose root is this repository: NAME, NAME:PORT, or * for the paths that mean nothing else on any host',
  ),
  mirror_of: names('Container registries that it stands in for when a runtime names them in ?ns='),
}

export const mergeRemoteMembers = z.boolean().optional().meta({
  description:
    'For virtual repositories: all remote members show their versions of a name that no local member has. Default: only for Maven',
})

export const publishTo = z.string().min(1).max(63).nullable().optional().meta({
  description:
    "For virtual repositories: the member that takes publishes. The member's rights and rules decide. null: publishes are refused",
})

export const repositoryShape = z
  .object({
    key: z.string(),
    name: z.string(),
    format: z.string(),
    repo_type: z.enum(['local', 'remote', 'virtual']),
    snapshot_of: z
      .string()
      .optional()
      .meta({ description: 'Key of the repository that it is a read-only snapshot of' }),
    is_public: z.boolean(),
    is_held: z.literal(false).optional().meta({ description: 'Only at a node that may not hold it, and not in lists' }),
    project: z.string().optional().meta({ description: 'The project of the repository, if it has one' }),
    allow_redeploy: z.boolean().meta({ description: 'May a path be given other bytes' }),
    immutable_tags: z.array(z.string()).optional().meta({ description: 'Only for local repositories that have some' }),
    quota_bytes: z.number().nullable(),
    used_bytes: z.number().nullable().meta({ description: 'Null where it is not known: in lists, and at nodes' }),
    upstream_url: z.string().nullable().meta({ description: 'Shown to those who administer or audit the repository' }),
    upstream_mirrors: z.array(z.string()).optional().meta({ description: 'Shown like upstream_url' }),
    mirrored_site: z
      .object({ preset: z.string(), addresses: z.array(z.string()) })
      .optional()
      .meta({
        description:
          'For the mirror of a download site with a preset. `addresses`: the folders that its paths name by their hosts',
      }),
    metadata_ttl_seconds: z
      .number()
      .nullable()
      .optional()
      .meta({ description: 'Only for remote repositories; null: a minute' }),
    max_staleness_seconds: z.number().nullable().optional().meta({
      description:
        'A node that has had no news of the primary for longer refuses what is in here (503); null: it never does',
    }),
    settings: settingsShape.optional().meta({ description: "The format's own settings, where any are chosen" }),
    ...addressFields,
    ...ruleFields,
    ...asReadField,
    description: z.string(),
    members: z.array(z.string()),
    merge_remote_members: mergeRemoteMembers,
    publish_to: publishTo,
    url: z.string().meta({ description: 'Where clients of the format find it' }),
    created_at: time,
  })
  .meta({ id: 'Repository' })
export const repositoryList = pageOf(repositoryShape)

export const memberShape = z.object({ member_key: z.string(), priority: z.number() }).meta({ id: 'Member' })
export const memberList = z.object({ items: z.array(memberShape) })

export const artifactShape = z
  .object({
    repository: z.string(),
    path: z.string(),
    size: z.number(),
    digest: z.string().meta({ description: 'SHA-256, hexadecimal' }),
    checksums: z.object({
      sha256: z.string(),
      sha1: z.string().optional(),
      sha512: z.string().optional(),
      md5: z.string().optional(),
    }),
    package: z.string(),
    version: z.string(),
    published_at: time,
    upstream_date: time
      .nullable()
      .optional()
      .meta({ description: 'For a file of an upstream: the date that its server gave. null: it gave none' }),
    download_url: z.string(),
  })
  .meta({ id: 'Artifact' })

export const propertiesShape = z.record(z.string(), z.string())

export const artifactDetailShape = artifactShape
  .extend({ properties: propertiesShape, download_count: z.number().nullable().meta({ description: 'Null at nodes' }) })
  .meta({ id: 'ArtifactDetail' })

const guideStep = z.object({
  title: z.string(),
  code: z.string(),
  file: z.string().nullable().meta({ description: 'The file that the lines belong in; null: they are commands' }),
})
const uploadField = z.object({ name: z.string(), label: z.string(), hint: z.string() })

const removedShape = z
  .object({
    package: z.string(),
    version: z.string(),
    label: z
      .string()
      .meta({ description: 'The version as people knew it. For an image, this is a tag if it ever had one' }),
    path: z.string().meta({ description: 'A file of the version; restoring it restores all of them' }),
    removed_at: time,
    restorable_until: time,
  })
  .meta({ id: 'RemovedVersion' })
export const removedList = pageOf(removedShape)

/** An ecosystem that repositories can be made for. */
export const formatShape = z
  .object({
    name: z.string(),
    alias: z.string().optional().meta({ description: 'Its name in other registries, which requests may use as well' }),
    title: z.string().meta({ description: 'The name that people use for it' }),
    versioning: z.enum(['none', 'tags', 'numbers', 'prereleases']).meta({
      description:
        'What names a version: nothing (plain files), tags (images), numbers, or numbers like 1.0.0-pr.1, too',
    }),
    clients: z.array(z.string()),
    has_remote: z.boolean(),
    has_signed_upstreams: z
      .boolean()
      .meta({ description: 'Whether remote repositories can check signatures with `upstream_keys`' }),
    upstream_hint: z.string().nullable().meta({ description: 'Where to find the address for a remote repository' }),
    remote_settings: z
      .array(z.object({ name: z.string(), description: z.string(), choices: z.array(z.string()).optional() }))
      .optional()
      .meta({ description: 'The `settings` that only its remote repositories have' }),
  })
  .meta({ id: 'Format' })
export const formatList = z.object({ items: z.array(formatShape) })

/** A few lines that point clients at a repository. */
export const snippetList = pageOf(
  z.object({ key: z.string(), format: z.string(), url: z.string(), snippet: z.string() }),
)

/** How clients use a repository, and which files it takes without one. */
export const guideShape = z
  .object({
    token_placeholder: z.string().meta({ description: 'Stands in the lines where your token belongs' }),
    clients: z.array(z.object({ client: z.string(), steps: z.array(guideStep) })),
    has_setup: z.boolean().optional().meta({ description: '`cairn connect` can set up clients of this format' }),
    part_of: z
      .array(z.string())
      .meta({ description: 'Virtual repositories that contain it, the best for installing first' }),
    upload: z
      .object({ endings: z.array(z.string()), fields: z.array(uploadField) })
      .nullable()
      .meta({ description: 'Which files can be uploaded without a client; null: you may not, or none' }),
  })
  .meta({ id: 'Guide' })

/** An upload of a bare file, and how much of it has arrived. */
export const uploadShape = z.object({ id: z.string(), offset: z.number(), size: z.number() }).meta({ id: 'Upload' })

/** What an upload of a bare file published. */
export const publishedShape = z
  .object({
    published: z.array(z.object({ package: z.string(), version: z.string() })),
    ...withFormerSchemas(FORMER_PUBLISH_NAMES, {
      quarantine_reason: z.string().optional().meta({ description: 'Why nobody can download it until it is approved' }),
    }),
    companions: z
      .object({ prefix: z.string(), fields: z.record(z.string(), z.string()) })
      .nullable()
      .meta({ description: 'Fields for other files whose names begin with `prefix`' }),
  })
  .meta({ id: 'PublishedFile' })

export const userShape = z
  .object({
    username: z.string(),
    email: z.string(),
    is_admin: z.boolean(),
    is_disabled: z.boolean(),
    groups: z.array(z.string()),
    project: z.string().optional().meta({ description: 'The project that owns a service account' }),
    created_at: time,
  })
  .meta({ id: 'User' })
export const userList = pageOf(userShape)

export const tokenShape = z
  .object({
    id: z.string(),
    name: z.string(),
    username: z.string(),
    scopes: z.array(z.string()),
    created_at: time,
    expires_at: time.nullable(),
    replaced_by: z
      .string()
      .optional()
      .meta({ description: 'Id of the token that replaced this one, which stays valid until it expires' }),
    last_used_at: time
      .optional()
      .meta({ description: 'To about a minute; nodes tell it with a delay. Shown in lists' }),
    last_used_from: z.string().optional().meta({ description: "The client's address" }),
    machine: z
      .object({ id: z.string(), name: z.string(), role: z.enum(['login', 'client', 'made']) })
      .optional()
      .meta({ description: 'The machine with which the token is revoked' }),
  })
  .meta({ id: 'Token' })
export const tokenList = pageOf(tokenShape)

export interface RepositoryExtras {
  origin: string
  usedBytes?: number | undefined
  /** Whether the upstream and the rules are included. */
  inspects?: boolean
  /** Keys of the members that the principal may see. */
  members: string[]
  mirroredSite?: z.input<typeof repositoryShape>['mirrored_site']
}

export function repositoryJson(record: RepositoryRecord, extras: RepositoryExtras): z.input<typeof repositoryShape> {
  return {
    key: record.key,
    name: record.name,
    format: record.format,
    repo_type: record.type,
    ...(record.snapshot ? { snapshot_of: record.snapshot.source.key } : {}),
    is_public: record.public,
    ...(record.project === undefined ? {} : { project: record.project }),
    allow_redeploy: record.redeploy,
    ...(record.immutableTags ? { immutable_tags: record.immutableTags } : {}),
    quota_bytes: record.quota ?? null,
    used_bytes: extras.usedBytes ?? null,
    upstream_url: extras.inspects ? (record.upstream ?? null) : null,
    ...(extras.inspects && record.mirrors ? { upstream_mirrors: record.mirrors } : {}),
    ...(record.type === 'remote' ? { metadata_ttl_seconds: record.metadataTtlSeconds ?? null } : {}),
    ...(record.type === 'virtual' ? {} : { max_staleness_seconds: stalenessBound(record) ?? null }),
    ...(extras.mirroredSite && { mirrored_site: extras.mirroredSite }),
    ...(record.settings ? { settings: record.settings } : {}),
    ...(record.formerNames ? { former_names: record.formerNames } : {}),
    ...(record.hosts ? { hosts: record.hosts } : {}),
    ...(record.mirrorOf ? { mirror_of: record.mirrorOf } : {}),
    ...(extras.inspects ? rulesJson(record.rules) : {}),
    description: record.description,
    members: extras.members,
    ...(record.type === 'virtual' ? { merge_remote_members: record.mergesUpstreams === true } : {}),
    ...(record.type === 'virtual'
      ? { publish_to: extras.members.find((key) => key === record.publishTo) ?? null }
      : {}),
    url: repositoryUrl(extras.origin, record.key),
    created_at: record.createdAt,
  }
}

export function artifactJson(key: string, file: FileRecord, origin: string): z.input<typeof artifactShape> {
  return {
    repository: key,
    path: file.path,
    size: file.size,
    digest: file.digest,
    checksums: { sha256: file.digest, ...file.hashes },
    package: file.package,
    version: file.version,
    published_at: file.publishedAt,
    ...(file.upstreamAt !== undefined && { upstream_date: file.upstreamAt || null }),
    download_url: `${origin}/api/v1/repositories/${key}/download/${encodePath(file.path)}`,
  }
}

export function userJson(user: UserRecord): z.input<typeof userShape> {
  const { name, email, admin, disabled, groups, project, createdAt } = user
  const owner = project === undefined ? {} : { project }
  return { username: name, email, is_admin: admin, is_disabled: disabled, groups, ...owner, created_at: createdAt }
}

export function tokenJson(token: TokenRecord, used?: TokenUse): z.input<typeof tokenShape> {
  const { id, name, user, scopes, createdAt, expiresAt, replacedBy, machine } = token
  const more = {
    ...(machine && { machine: { id: machine.id, name: machine.name, role: machine.role } }),
    ...(replacedBy === undefined ? {} : { replaced_by: replacedBy }),
    ...(used ? { last_used_at: used.at, last_used_from: used.remote } : {}),
  }
  return { id, name, username: user, scopes, created_at: createdAt, expires_at: expiresAt ?? null, ...more }
}

export function repositoryUrl(origin: string, key: string): string {
  return `${origin}/repository/${key}`
}
