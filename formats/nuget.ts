/**
 * NuGet registries: version 3 of the protocol, as nuget, dotnet and Visual Studio use it, and the parts of version 2 that Chocolatey and
 * PowerShellGet need. A version's record holds its catalog entry. Packages are stored at /{id}/{version}/{id}.{version}.nupkg.
 */

import type { Format } from '../protocol/format/format.js'
import { hasSuffix } from '../protocol/format/nexus-naming.js'
import { type FormatRoute, read, write } from '../protocol/format/route.js'
import type { HttpRequest } from '../protocol/http/request.js'
import { TOKEN_PREFIX } from '../protocol/registry/access/token.js'
import { bareFiles } from './nuget/bare-file.js'
import { packageClients } from './nuget/clients.js'
import { download, readFile, readPart, readVersions } from './nuget/content.js'
import { licenceOf } from './nuget/entry.js'
import { facts } from './nuget/facts.js'
import { installed } from './nuget/installed.js'
import { relist, unlist } from './nuget/listed.js'
import { lock } from './nuget/lock.js'
import { idOf } from './nuget/name.js'
import { ownPath } from './nuget/other-paths.js'
import { promotion } from './nuget/promotion.js'
import { push } from './nuget/push.js'
import { autocomplete, search } from './nuget/query.js'
import { readLeaf, readPage, readRegistration } from './nuget/registration.js'
import { removedWith, restoredWith } from './nuget/removed.js'
import { readServiceIndex } from './nuget/service-index.js'
import { upstream } from './nuget/upstream.js'
import { downloadLatest, findPackages, readPackage, searchFeed } from './nuget/v2/feed.js'
import { packageKey } from './nuget/v2/key.js'
import { readMetadata, readService } from './nuget/v2/service.js'
import { compareVersions } from './nuget/version.js'
import { readVulnerabilities, readVulnerabilityIndex } from './nuget/vulnerabilities.js'

/** Access is checked for the package, whose records and files have its id in lowercase. */
const OF_PACKAGE = { subject: ({ id = '' }: Record<string, string>) => idOf(id) }
const VERSION = /\d[^/]*/
const REGISTRATION = { ...OF_PACKAGE, params: { registration: /registration(?:-semver1)?/ } }
/** Where clients push to: the resources of version 3 and 2, with the slash that they add. */
const PUSH = /v3\/publish|v2(?:\/package)?/
/** Clients begin with these documents, which name no package. */
const ENTRY = { lists: true } as const
const LISTS = { lists: true, asksUpstreams: true } as const

/** Other registries have version 2 of the protocol at the address of the repository itself. */
function feedAt(at: '/v2' | ''): FormatRoute[] {
  return [
    read(`${at}/`, readService, ENTRY),
    read(`${at}/$metadata`, readMetadata, ENTRY),
    read(`${at}/FindPackagesById()`, findPackages, { lists: true }),
    read(`${at}/:list`, searchFeed, { ...LISTS, params: { list: /(?:Search|Packages)(?:\(\))?(?:\/\$count)?/ } }),
    read(`${at}/:key`, readPackage, {
      params: { key: /Packages\([^/]*\)/ },
      subject: ({ key = '' }) => idOf(packageKey(key).id),
    }),
    read(`${at}/package/:id`, downloadLatest, OF_PACKAGE),
    read(`${at}/package/:id/:version`, download, OF_PACKAGE),
    // PSResourceGet downloads from here if the address contains "artifactory".
    read(`${at}/Download/:id/:version`, download, OF_PACKAGE),
  ]
}

export const nuget: Format = {
  name: 'nuget',
  title: 'NuGet',
  synonyms: ['.net', 'dotnet'],
  sign: { letters: 'C#', colour: '#512bd4' },
  nexus: { of: ({ version }) => ({ isPrerelease: hasSuffix(version) }) },
  hashes: ['sha512'],
  ownPath,
  routes: [
    read('/v3/index.json', readServiceIndex, ENTRY),
    read('/index.json', readServiceIndex, ENTRY),
    read('/v3/package/:id/index.json', readVersions, OF_PACKAGE),
    read('/v3/package/:id/:version/:part', readPart, { ...OF_PACKAGE, params: { part: /icon|readme/ } }),
    read('/v3/package/:id/:version/:file', readFile, OF_PACKAGE),
    read('/v3/:registration/:id/index.json', readRegistration, REGISTRATION),
    read('/v3/:registration/:id/page/:lower/:upper', readPage, REGISTRATION),
    read('/v3/:registration/:id/:leaf', readLeaf, REGISTRATION),
    read('/v3/search', search, LISTS),
    read('/v3/autocomplete', autocomplete, LISTS),
    read('/v3/vulnerabilities/index.json', readVulnerabilityIndex, { asksUpstreams: true }),
    read('/v3/vulnerabilities/all.json', readVulnerabilities, { asksUpstreams: true }),

    // The package names itself, so the handler checks access to it.
    write('PUT', '/:place', push, { checksAccess: true, params: { place: new RegExp(`(?:${PUSH.source})/?`) } }),
    write('PUT', '/', push, { checksAccess: true }),
    write('DELETE', '/:place/:id/:version', unlist, { ...OF_PACKAGE, params: { place: PUSH, version: VERSION } }),
    write('DELETE', '/:id/:version', unlist, { ...OF_PACKAGE, params: { version: VERSION } }),
    write('POST', '/:place/:id/:version', relist, { ...OF_PACKAGE, params: { place: PUSH, version: VERSION } }),

    read('/v2', readService, ENTRY),
    ...feedAt('/v2'),
    ...feedAt(''),
    // Nexus has downloads here.
    read('/:id/:version', download, { ...OF_PACKAGE, params: { version: VERSION } }),
  ],

  /** An API key is a token, or USER:SECRET as for Artifactory. Many scripts must send some key and send any text; credentials beside it then count. */
  credentials: ({ headers }: HttpRequest) => {
    const key = headers.get('x-nuget-apikey')?.trim()
    const authorization = headers.get('authorization')
    if (!key || (authorization !== undefined && !key.startsWith(TOKEN_PREFIX))) return authorization
    return key.includes(':') ? `Basic ${Buffer.from(key, 'latin1').toString('base64')}` : `Bearer ${key}`
  },

  withNotice: (reply, line) => ({ ...reply, headers: { ...reply.headers, 'x-nuget-warning': line } }),
  upstream,
  grammar: {
    name: idOf,
    compare: compareVersions,
    listsNoSiblingDigests: true,
    hasSoftPins: true,
    // NuGet installs the lowest version that a range includes.
    pinned: (range) => /^\[?(\d[\w.+-]*)(?:$|[,\]])/.exec(range)?.[1],
    licence: licenceOf,
    roleOf: (path) => (path.endsWith('.nuspec') ? 'description' : undefined),
  },
  promotion,
  facts,
  installed,
  advisories: { ecosystems: ['NuGet'], archives: ['NuGet'] },
  removedWith,
  restoredWith,
  lock,

  bareFiles,
  imports: async () => (await import('./nuget/imported.js')).imports,
  packageClients,
  inventory: async () => (await import('./nuget/inventory.js')).inventory,
}
