/** The repositories of Nexus with their settings. An account that is no administrator gets little more than their names. */

import { z } from 'zod'
import type { ProductSupport } from '../../../../protocol/format/imported-products.js'
import type { SourceRepository, SourceSettings } from '../../source.js'
import type { SourceHttp } from '../../source-http.js'
import { ProductFormats, upstreamFor } from '../known-formats.js'
import { ask, askIfOffered, flag, maybe, sentences, text, texts } from '../product/api.js'

export const REST = 'service/rest/v1/'

const proxy = maybe(z.object({ remoteUrl: text, metadataMaxAge: maybe(z.number()) }))
const repository = z.object({
  name: z.string(),
  format: z.string(),
  type: z.enum(['hosted', 'proxy', 'group']),
  online: flag,
  storage: maybe(z.object({ writePolicy: text, latestPolicy: flag })),
  cleanup: maybe(z.object({ policyNames: texts })),
  routingRuleName: text,
  proxy,
  attributes: maybe(z.object({ proxy })),
  httpClient: maybe(z.object({ authentication: maybe(z.object({ type: text, username: text })) })),
  group: maybe(z.object({ memberNames: texts, writableMember: text })),
  maven: maybe(z.object({ versionPolicy: text, layoutPolicy: text })),
  docker: maybe(
    z.object({ forceBasicAuth: flag, httpPort: maybe(z.number()), httpsPort: maybe(z.number()), subdomain: text }),
  ),
  apt: maybe(z.object({ distribution: text })),
  yum: maybe(z.object({ repodataDepth: maybe(z.number()) })),
})

export interface NexusRepository extends z.output<typeof repository> {
  /** Cairn's name of its format. */
  ownFormat: string
  support: ProductSupport
}

const TYPES = { hosted: 'local', proxy: 'remote', group: 'virtual' } as const

export async function readRepositories(http: SourceHttp): Promise<NexusRepository[]> {
  const listed = await ask(http, `${REST}repositories`, z.array(repository))
  const detailed = (await askIfOffered(http, `${REST}repositorySettings`, z.array(repository))) ?? []
  const formats = await ProductFormats.load()
  return [...new Map([...listed, ...detailed].map((one) => [one.name, one])).values()].map((one) => {
    const ownFormat = formats.ownName('nexus', one.format)
    return { ...one, ownFormat, support: formats.of(ownFormat) }
  })
}

export function repositoryOf(one: NexusRepository, url: URL): SourceRepository {
  const { name, type, storage, cleanup, routingRuleName, group, httpClient, yum } = one
  return {
    name,
    type: TYPES[type],
    format: one.ownFormat,
    settings: settingsOf(one, url),
    refusal: one.online === false ? 'It is offline in Nexus' : undefined,
    losses: sentences(
      !storage && !group && 'Nexus shows its settings to administrators only',
      cleanup?.policyNames.length &&
        `Its cleanup policies (${cleanup.policyNames.join(', ')}) stay behind; set retention rules`,
      routingRuleName &&
        `Its routing rule ${routingRuleName} stays behind; reserve or block those names before the switch`,
      storage?.writePolicy?.toUpperCase() === 'DENY' && 'It is read-only in Nexus, so no right to write comes along',
      httpClient?.authentication?.type === 'ntlm' && 'Cairn does not log in to upstreams with NTLM',
      yum?.repodataDepth && 'Its folders become one repository with one index',
      type === 'hosted' && one.support.change,
    ),
  }
}

function settingsOf(one: NexusRepository, { hostname }: URL): SourceSettings {
  const { remoteUrl, metadataMaxAge = -1 } = one.proxy ?? one.attributes?.proxy ?? {}
  const { type, username = '' } = one.httpClient?.authentication ?? {}
  const { httpPort, httpsPort, subdomain } = one.docker ?? {}
  const policy = one.storage?.writePolicy?.toUpperCase()
  const fixedTags = one.storage?.latestPolicy ? ['*', '!latest'] : ['*']
  const versions = one.maven?.versionPolicy?.toLowerCase()
  const hosts = sentences(
    httpPort && `${hostname}:${httpPort}`,
    httpsPort && `${hostname}:${httpsPort}`,
    subdomain && `${subdomain}.${hostname}`,
  )
  return {
    // A proxy reports this policy, too, but does not follow replaced files for it.
    redeploy: policy === 'ALLOW' && one.type === 'hosted',
    immutableTags: one.format === 'docker' && policy === 'ALLOW_ONCE' ? fixedTags : undefined,
    format: versions ? { version_policy: versions } : undefined,
    upstream: upstreamFor(one.support, remoteUrl),
    metadataTtlSeconds: metadataMaxAge < 0 ? undefined : metadataMaxAge * 60,
    credential:
      type === 'username' ? { kind: 'basic', username } : type === 'bearerToken' ? { kind: 'bearer' } : undefined,
    members: one.group?.memberNames,
    publishTo: one.group?.writableMember || undefined,
    hosts: hosts.length > 0 ? hosts : undefined,
  }
}
