/**
 * Providers and modules for Terraform and OpenTofu. A repository speaks three protocols: the module registry below /v1/modules/, the provider
 * registry below /v1/providers/, and the provider network mirror below /providers/. Neither client can publish, so archives are sent by PUT
 * to their paths. Clients send their token only for JSON documents, so these name all other files by signed addresses.
 */

import type { Format } from '../protocol/format/format.js'
import { type RouteOptions, read, write } from '../protocol/format/route.js'
import { json } from '../protocol/http/reply.js'
import { bareFiles } from './terraform/bare-file.js'
import { packageClients } from './terraform/clients.js'
import { DISCOVERY, ownPath, rootRoutes, servicesAt } from './terraform/discovery.js'
import { facts, unreadDependencies } from './terraform/entry.js'
import { lock } from './terraform/lock.js'
import {
  layout,
  mirrorsHost,
  readMirrorArchive,
  readMirrorIndex,
  readMirrorVersion,
  settings,
} from './terraform/mirror.js'
import { readModule, readResolvedModule } from './terraform/module-download.js'
import { fileAt, MODULE, PROVIDER, uploadedPath } from './terraform/name.js'
import { KEY_TYPE, merging, putArchive, removeArchive } from './terraform/publish.js'
import { readModuleVersions, readProvider, readProviderVersions, readSums, sendArchive } from './terraform/registry.js'
import { upstream } from './terraform/upstream.js'
import { suitsByPath } from './text/platform.js'
import { compareSemver } from './text/semver.js'

const subject: RouteOptions['subject'] = ({ module = '', name = module }) => name.toLowerCase()
const OF_MODULE: RouteOptions = { subject, params: { module: MODULE } }
const OF_PROVIDER: RouteOptions = { subject, params: { name: PROVIDER, sums: /SHA256SUMS(?:\.sig)?/ } }
const OF_MIRROR: RouteOptions = { ...OF_PROVIDER, usesMember: (member, { host = '' }) => mirrorsHost(member, host) }
const OF_FILE: RouteOptions = { subject: ({ path = '' }) => fileAt(path)?.package ?? path }

export const terraform: Format = {
  name: 'terraform',
  yieldsName: true,
  title: 'Terraform',
  synonyms: ['opentofu'],
  sign: { letters: 'TF', colour: '#5c35a8' },
  hashes: [],
  keyType: KEY_TYPE,
  merging,
  routes: [
    read(`/${DISCOVERY}`, async ({ base }) => json(servicesAt(base)), { lists: true }),
    read('/v1/modules/:module/versions', readModuleVersions, OF_MODULE),
    read('/v1/modules/:module/:version/download', readModule, OF_MODULE),
    read('/v1/modules/:module/:version/download/:file', readResolvedModule, { ...OF_MODULE, takesSignedUrl: true }),
    read('/v1/providers/:name/versions', readProviderVersions, OF_PROVIDER),
    read('/v1/providers/:name/:version/download/:os/:arch', readProvider, OF_PROVIDER),
    read('/v1/providers/:name/:version/download/:os/:arch/:sums', readSums, { ...OF_PROVIDER, takesSignedUrl: true }),
    read('/providers/:host/:name/index.json', readMirrorIndex, OF_MIRROR),
    read('/providers/:host/:name/:version.json', readMirrorVersion, OF_MIRROR),
    read('/providers/:host/:name/:version/:file', readMirrorArchive, { ...OF_MIRROR, takesSignedUrl: true }),
    read('/:path*', (call) => sendArchive(call, call.params.path), { takesSignedUrl: true }),
    write('PUT', '/:path*', putArchive, OF_FILE),
    write('DELETE', '/:path*', removeArchive, { ...OF_FILE, action: 'delete' }),
  ],
  rootRoutes,
  ownPath,
  settings,

  upstream,
  areCopies: (one, other) => uploadedPath(one.path) === uploadedPath(other.path),
  grammar: {
    name: (text) => text.toLowerCase(),
    listsNoSiblingDigests: true,
    whyNoName: (glob) =>
      /[.:]/.test(glob) ? "Write NAMESPACE/TYPE or NAMESPACE/NAME/SYSTEM, without the registry's host" : undefined,
    compare: compareSemver,
    roleOf: (path) => (path.endsWith('.json') ? 'pointer' : undefined),
  },
  facts,
  suits: suitsByPath(/\/terraform-provider-[^/]{1,255}_([a-z]{1,16}_[a-z0-9]{1,16})\.zip$/),
  dependencies: async () => unreadDependencies,
  lock,

  bareFiles,
  layout,
  imports: async () => (await import('./terraform/imported.js')).imports,
  packageClients,
}
