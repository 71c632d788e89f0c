/** Repositories in configuration files. Snapshots are contents, which files can name but not make. */

import { isDeepStrictEqual } from 'node:util'
import type pg from 'pg'
import { z } from 'zod'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import { isIndexSet } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { ownFormatName } from '../../../protocol/format/own-name.js'
import {
  addedEntries,
  addedWithin,
  type EmergencyMeasure,
  raisedNumber,
  sinceLastRun,
  stricterSetting,
  switchedTo,
  withdrawnEntries,
  withdrawnSwitch,
} from '../../../protocol/rest/resources/measure.js'
import {
  type ConfigurationSection,
  type FieldValues,
  type OperationCall,
  replacingSettings,
} from '../../../protocol/rest/resources/section.js'
import { FORMER_RULE_NAMES } from '../../../protocol/rest/shapes/former-names.js'
import { repositoryJson } from '../../../protocol/rest/shapes/records.js'
import { OTHER_TYPE_NAMES, ownTypeName } from '../../../protocol/rest/shapes/repository-type.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { PostgresCredentials, type RepositoryCredentials } from '../upstream/credentials.js'
import type { Repositories } from './repositories.js'

interface RepositoryConfigurationParts {
  repositories: Repositories
  storage: PrimaryStorage
  metadata: Metadata
  ledger: Ledger
  pool: pg.Pool
  formats: readonly Format[]
}

const keys = z.array(z.string())

export const tables = ['upstream_credential']

export function rehearse({ repositories, storage, metadata, ledger, pool }: RepositoryConfigurationParts): object {
  const credentials = new PostgresCredentials(pool, storage.sealingKey)
  return { repositories: repositories.over({ metadata, ledger, credentials }) }
}

export function sections(parts: RepositoryConfigurationParts): ConfigurationSection[] {
  const { formats } = parts
  return [
    {
      name: 'repositories',
      noun: 'repository',
      key: ['key'],
      read: () => readRepositories(parts),
      readOne: ({ key }) => {
        const record = parts.metadata.repository(String(key))
        return record && fieldsOf(record)
      },
      create: 'repositories.create',
      update: 'repositories.update',
      remove: 'repositories.delete',
      covers: ['members.add', 'members.remove'],
      omitted: ['as_read', 'created_at', 'snapshot_of', 'url', 'used_bytes'],
      synonyms: {
        ...Object.fromEntries(Object.entries(FORMER_RULE_NAMES).map(([current, former]) => [former, current])),
        type: 'repo_type',
        upstream: 'upstream_url',
        redeploy: 'allow_redeploy',
        quarantine: 'quarantine_new_versions',
        minimum_age: 'minimum_age_days',
      },
      otherValues: { repo_type: OTHER_TYPE_NAMES },
      fields: {
        members: { calls: memberCalls },
        publish_to: {
          calls: (wanted, stored) =>
            isDeepStrictEqual(wanted.members, stored?.members) ? memberCalls(wanted, stored) : [],
        },
      },
      normalize: (wanted) => ({
        ...wanted,
        ...(typeof wanted.format === 'string' && { format: ownFormatName(formats, wanted.format) }),
        ...('repo_type' in wanted && { repo_type: ownTypeName(wanted.repo_type) }),
      }),
      defaults: ({ key, format, repo_type }) => ({
        name: key,
        merge_remote_members:
          repo_type === 'virtual' && formats.find(({ name }) => name === format)?.upstream?.isSpread === true,
      }),
      amend: (changed, { upstream_auth }, stored) => ({
        ...changed,
        // REST cannot unset this field, but a minute has the same effect.
        ...(changed.metadata_ttl_seconds === null && { metadata_ttl_seconds: 60 }),
        ...('settings' in changed && { settings: replacingSettings(changed.settings, stored.settings) }),
        ...('upstream_other_auth' in changed && {
          upstream_other_auth: replacingSettings(changed.upstream_other_auth, stored.upstream_other_auth),
        }),
        // A repository loses its credential when its upstream moves to another host.
        ...('upstream_url' in changed && upstream_auth !== undefined && { upstream_auth }),
      }),
      measures: {
        blocked: addedEntries(termsOfBlock),
        reserved_names: addedEntries(String),
        immutable_tags: sinceLastRun(addedEntries(String)),
        retention: sinceLastRun(addedWithin(['keep_tags', 'keep_packages'])),
        allow_redeploy: sinceLastRun(switchedTo(false)),
        merge_remote_members: sinceLastRun(switchedTo(false)),
        members: withdrawnEntries,
        publish_to: withdrawnTarget,
        merged_names: withdrawnEntries,
        minimum_age_exceptions: withdrawnEntries,
        minimum_age_days: raisedNumber,
        quarantine_new_versions: switchedTo(true),
        is_public: withdrawnSwitch(({ key }) => wasPublic(String(key), parts)),
        signature_policy: stricterSetting((stored, wanted) => isEnforced(stored) && !isEnforced(wanted)),
      },
      secrets: ({ upstream_other_auth: others }) =>
        ['upstream_auth', ...Object.keys(others ?? {}).map((name) => `upstream_other_auth.${name}`)].flatMap((auth) =>
          ['password', 'token', 'value'].map((name) => `${auth}.${name}`),
        ),
      exported: (stored) => (stored.snapshot_of === undefined ? stored : undefined),
      whyKept: ({ key }) => whyKept(String(key), parts),
      page: '/browse/{key}/settings',
    },
  ]
}

async function readRepositories({ metadata, pool, storage }: RepositoryConfigurationParts): Promise<FieldValues[]> {
  const credentials = await new PostgresCredentials(pool, storage.sealingKey).all()
  const all: FieldValues[] = []
  for (const record of metadata.repositories()) {
    if (pace.isDue) await pace.rest()
    all.push(fieldsOf(record, credentials.get(record.scope)))
  }
  return all
}

function fieldsOf(record: RepositoryRecord, credentials?: RepositoryCredentials): FieldValues {
  const shown = repositoryJson(record, { origin: '', inspects: true, members: record.members })
  return Object.assign(unshownFields(record, credentials), shown, FOREIGN_FIELDS[record.type])
}

/** REST shows these fields for every repository, although they can be set only for other types. */
const FOREIGN_FIELDS = {
  local: {
    upstream_url: undefined,
    members: undefined,
    merged_names: undefined,
    reserved_names: undefined,
    minimum_age_days: undefined,
  },
  remote: { members: undefined, merged_names: undefined },
  virtual: { upstream_url: undefined, quarantine_new_versions: undefined },
}

/** The fields that REST never shows, or only while they are set. */
function unshownFields(
  { type, upstreamKeys }: RepositoryRecord,
  { credential, others = {} }: RepositoryCredentials = {},
): object {
  const upstream_auth = credential ? { ...credential, kind: undefined } : null
  const upstream_other_auth = Object.fromEntries(
    Object.entries(others).map(([name, one]) => [name, { url: one.url, ...one.credential, kind: undefined }]),
  )
  return {
    project: null,
    former_names: [],
    hosts: [],
    mirror_of: [],
    settings: {},
    ...(type === 'local' && { immutable_tags: [] }),
    ...(type === 'remote' && {
      upstream_mirrors: [],
      upstream_auth,
      upstream_other_auth,
      upstream_keys: upstreamKeys || null,
    }),
  }
}

/** Publishes can go only to a member, so they move after the new members have come and before the old ones go. */
function memberCalls({ members = [], publish_to }: FieldValues, stored: FieldValues = {}): OperationCall[] {
  const [wanted, before] = [keys.parse(members), keys.parse(stored.members ?? [])]
  const placed = isDeepStrictEqual(wanted, before) ? [] : wanted
  return [
    ...placed.map((member_key, i) => ({ operation: 'members.add', body: { member_key, priority: i + 1 } })),
    ...(publish_to === stored.publish_to ? [] : [{ operation: 'repositories.update', body: { publish_to } }]),
    ...before
      .filter((key) => !wanted.includes(key))
      .map((member_key) => ({ operation: 'members.remove', params: { member_key } })),
  ]
}

/** A member that was taken out by hand stays out, so publishes cannot return to it. */
const withdrawnTarget: EmergencyMeasure = (field, { wanted, stored, applied }, { members = [] }) =>
  typeof wanted === 'string' && applied?.value === wanted && !keys.parse(members).includes(wanted)
    ? { value: stored, words: `${field}: ${stored}` }
    : undefined

/** Two blocks that differ only in their reasons are the same. */
function termsOfBlock(block: unknown): string {
  const { name, versions, digest, licence } = Object(block)
  const bare = digest?.toLowerCase().replace('sha256:', '')
  const terms = [
    versions ? `${name ?? '*'}@${versions}` : name,
    bare && `sha256:${bare}`,
    licence && `licence ${licence}`,
  ]
  return terms.filter(Boolean).join(' ')
}

function isEnforced(policy: unknown): boolean {
  return Object(policy).mode === 'enforce'
}

async function wasPublic(key: string, { metadata, storage }: RepositoryConfigurationParts): Promise<boolean> {
  const { rowCount } = await storage.pool.query(
    `select from record where kind = 'repository' and scope = $1 and name = $2 and until is not null
       and position($3 in value) > 0 and position('"public":true' in value) > 0 limit 1`,
    [FLEET, key, metadata.repository(key)?.scope],
  )
  return rowCount === 1
}

/** Removed files count, since they can be restored, and so do cached ones, which the upstream may have lost. */
async function whyKept(key: string, { metadata, storage }: RepositoryConfigurationParts): Promise<string | undefined> {
  const scope = metadata.repository(key)?.scope
  if (scope === undefined) return undefined
  for (const table of ['file', 'version'] as const)
    for await (const { value } of storage.rows.scan(table, scope, {}))
      if (!isIndexSet(value.package)) return `It has contents; \`cairn repo remove ${key}\` removes it with them`
  const stage = metadata.accessAll('stage').find(({ repositories }) => repositories.includes(key))
  return stage && `It belongs to the stage ${stage.id}`
}
