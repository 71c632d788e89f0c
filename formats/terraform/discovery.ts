/**
 * How clients find a repository. A source address has a host but no path, and a host has only one discovery document. Unless the host belongs
 * to one repository, the namespace therefore names it: KEY__NAMESPACE as in Artifactory, or else the namespace itself. The redirect follows
 * from the address alone, so it reveals nothing, and no other repository can take over a name.
 */

import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { type RootCall, type RootRoute, rootRoute } from '../../protocol/format/root-route.js'
import { encodePath } from '../../protocol/http/path.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import { siteUrl } from '../../protocol/http/request.js'
import { pathOf } from './name.js'

export const DISCOVERY = '.well-known/terraform.json'

const SHARED = '/_terraform'
const NEXUS_MODULE = /^\/v1\/modules\/((?:[^/]+\/){3}[^/]+)\/[^/]+(\.zip|\.tar\.gz|\.tgz)$/
const NEXUS_PROVIDER = /^\/v1\/providers\/([^/]+\/[^/]+)\/([^/]+)\/download\/([^/]+)\/([^/]+)\/[^/]+\.zip$/

export const rootRoutes: readonly RootRoute[] = [
  {
    ...rootRoute('GET', `/${DISCOVERY}`, async ({ request }) => json(servicesAt(siteUrl(request) + SHARED))),
    spansRepositories: true,
  },
  { ...rootRoute('GET', `${SHARED}/v1/:kind/:namespace/:rest*`, redirect), spansRepositories: true },
]

export function servicesAt(base: string): Record<string, string> {
  return { 'modules.v1': `${base}/v1/modules/`, 'providers.v1': `${base}/v1/providers/` }
}

async function redirect({ request, params: { kind, namespace = '', rest } }: RootCall): Promise<Reply> {
  const [, key = namespace, own = namespace] = /^(\w[\w-]{0,63}?)__(\w[\w-]{0,63})$/.exec(namespace) ?? []
  return empty(307, { location: `${siteUrl(request)}/terraform/${encodePath(`${key}/v1/${kind}/${own}/${rest}`)}` })
}

/** Drops the repository's own name from a namespace, and translates the paths at which Nexus has archives. */
export function ownPath(path: string, { key, formerNames = [] }: RepositoryRecord): string {
  const prefix = [key, ...formerNames].map((name) => `/v1/modules/${name}__`).find((one) => path.startsWith(one))
  return prefix === undefined ? archivePath(path) : `/v1/modules/${path.slice(prefix.length)}`
}

export function archivePath(path: string): string {
  const [, name, version = '', os, arch] = NEXUS_PROVIDER.exec(path) ?? []
  if (name === undefined) return path.replace(NEXUS_MODULE, '/$1$2')
  return `/${pathOf({ package: name, version, platform: `${os}_${arch}`, ending: 'zip' })}`
}
