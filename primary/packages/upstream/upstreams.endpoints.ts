/** REST endpoints for the upstreams of remote repositories: their health, the limits for requests, and a check on demand. */

import { z } from 'zod'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { enforcedBlocks } from '../../../protocol/registry/rules/review.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { FORMER_RULE_NAMES, withFormerFields } from '../../../protocol/rest/shapes/former-names.js'
import { pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import {
  type hostShape,
  type states,
  upstreamCheckShape,
  upstreamList,
} from '../../../protocol/rest/shapes/upstreams.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { UpstreamClient } from './client.js'
import type { PostgresCredentials } from './credentials.js'
import type { HostStatus } from './health.js'
import type { UpstreamOrigin } from './origin.js'

export interface UpstreamEndpointsParts {
  metadata: Pick<Metadata, 'repositories'>
  upstreams: {
    client: Pick<UpstreamClient, 'status'>
    credentials: Pick<PostgresCredentials, 'all'>
    origin: Pick<UpstreamOrigin, 'probe' | 'unusable'>
  }
}

export function upstreamEndpoints({ metadata, upstreams }: UpstreamEndpointsParts) {
  const { credentials, origin } = upstreams
  return [
    endpoint({
      name: 'upstreams.list',
      method: 'GET',
      path: `${API}/upstreams`,
      summary: 'Lists the upstreams of remote repositories with their health',
      access: 'auditor',
      query: pageQuery.extend({
        repository: z.string().max(63).optional(),
        troubled: z
          .enum(['true', 'false'])
          .default('false')
          .meta({ description: 'Only those that do not answer, or whose answers cannot be used' }),
      }),
      reply: upstreamList,
      handle: async ({ query }) => {
        const remote = metadata.repositories().filter(({ type, key, snapshot }) => {
          return type === 'remote' && !snapshot && (query.repository === undefined || query.repository === key)
        })
        const known = remote.map((record) => ({ record, hosts: hostsOf(record, upstreams) }))
        const chosen = query.troubled === 'true' ? known.filter(({ hosts }) => isTroubled(hosts)) : known
        const { items, next } = pageFrom(chosen, ({ record }) => record.key, query)
        const kept = await credentials.all(items.map(({ record }) => record.scope))
        return {
          items: items.map(({ record, hosts }) => ({
            repository: record.key,
            format: record.format,
            has_credentials: kept.get(record.scope)?.credential !== undefined,
            other_credentials: Object.entries(kept.get(record.scope)?.others ?? {}).map(([name, { url }]) => ({
              name,
              url,
            })),
            ...withFormerFields(FORMER_RULE_NAMES, { minimum_age_days: record.rules?.cooldownDays ?? 0 }),
            blocked: enforcedBlocks(record.rules).length,
            hosts,
          })),
          next,
        }
      },
    }),
    endpoint({
      name: 'upstreams.check',
      method: 'POST',
      path: `${API}/upstreams/{key}/check`,
      summary: "Reads the format's entry document at an upstream, with the credentials of the repository",
      access: 'administrator',
      reply: upstreamCheckShape,
      handle: async ({ params }) => {
        const record = metadata.repositories().find(({ key }) => key === params.key)
        if (record?.type !== 'remote') throw new RegistryError('missing', `There is no remote repository ${params.key}`)
        try {
          const { status, isUsable = null, finding } = await origin.probe(record)
          return { status, reason: null, is_usable: isUsable, finding }
        } catch (error) {
          if (!(error instanceof RegistryError)) throw error
          return { status: null, reason: error.message, is_usable: false, finding: error.message }
        }
      },
    }),
  ]
}

type Host = z.input<typeof hostShape>

function hostsOf(record: RepositoryRecord, { client, origin }: UpstreamEndpointsParts['upstreams']): Host[] {
  const { upstream, mirrors = [] } = record
  const urls = upstream === undefined ? mirrors : [upstream, ...mirrors]
  const hosts = urls.map((url) => hostJson(url, URL.canParse(url) ? client.status(new URL(url)) : undefined))
  const [first] = hosts
  const unusable = origin.unusable.of(record)
  if (!first || !unusable || isTroubled([first])) return hosts
  const { at, sentence, failures } = unusable
  return hosts.with(0, { ...first, state: 'fails', problem: { at, sentence }, failures })
}

function hostJson(url: string, status: HostStatus | undefined): Host {
  const iso = (ms: number | undefined) => (ms === undefined ? null : new Date(ms).toISOString())
  return {
    url,
    state: stateOf(status),
    answered_at: status?.answeredAt ?? null,
    problem: status?.problem ?? null,
    failures: status?.failed ?? 0,
    paused_until: iso(status?.pausedUntilMs),
    quota_used_until: iso(status?.quotaUntilMs),
    requests_running: status?.running ?? 0,
    requests_waiting: status?.waiting ?? 0,
    requests_per_second: status?.perSecond ?? null,
  }
}

function stateOf(status: HostStatus | undefined): z.output<typeof states> {
  if (!status) return 'not_asked'
  if (status.pausedUntilMs !== undefined) return 'paused'
  if (status.failed > 0) return 'fails'
  if (status.quotaUntilMs !== undefined) return 'throttled'
  return status.answeredAt === undefined ? 'not_asked' : 'answers'
}

/** A failing upstream counts even if a mirror answers in its place, because somebody should know. */
function isTroubled(hosts: readonly Host[]): boolean {
  return hosts.some(({ state }) => state === 'paused' || state === 'fails' || state === 'throttled')
}
