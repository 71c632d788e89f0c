/**
 * GET /v3/index.json: where the resources are, in the scheme, host and path that the client used. Clients look for types letter by letter,
 * so each resource has all names that some version of NuGet looks for.
 */
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { AT } from './address.js'
import { hasVulnerabilities } from './vulnerabilities.js'

const TYPES: [path: string, name: string, versions: string[]][] = [
  [`${AT.content}/`, 'PackageBaseAddress', ['/3.0.0']],
  [`${AT.registration}/`, 'RegistrationsBaseUrl', ['/3.6.0', '/Versioned']],
  [`${AT.oldRegistration}/`, 'RegistrationsBaseUrl', ['', '/3.0.0-beta', '/3.0.0-rc', '/3.4.0']],
  [AT.search, 'SearchQueryService', ['', '/3.0.0-beta', '/3.0.0-rc', '/3.4.0', '/3.5.0', '/Versioned']],
  [AT.autocomplete, 'SearchAutocompleteService', ['', '/3.0.0-beta', '/3.0.0-rc', '/3.5.0', '/Versioned']],
  [AT.publish, 'PackagePublish', ['/2.0.0', '/Versioned']],
  [AT.publish, 'SymbolPackagePublish', ['/4.9.0']],
  [`${AT.content}/{lower_id}/{lower_version}/readme`, 'ReadmeUriTemplate', ['/6.13.0']],
  [AT.v2, 'LegacyGallery', ['', '/2.0.0', '/Versioned']],
]
const OF_AUDITS: typeof TYPES = [[`${AT.vulnerabilities}/index.json`, 'VulnerabilityInfo', ['/6.7.0']]]

export async function readServiceIndex(call: RouteCall<unknown>): Promise<Reply> {
  const { base, repository } = call
  const types = (await hasVulnerabilities(call, repository)) ? [...TYPES, ...OF_AUDITS] : TYPES
  const resources = types.flatMap(([path, name, versions]) =>
    versions.map((version) => ({ '@id': base + path, '@type': name + version })),
  )
  return json({ version: '3.0.0', resources }, 200, { 'cache-control': 'no-cache' })
}
