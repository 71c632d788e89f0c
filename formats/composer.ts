/**
 * Composer: repositories of PHP packages in the protocol of Composer 2. All archives come from here, also those that an upstream has at a
 * forge, and no entry names an upstream's `source`, since Composer would clone that when a download is refused. Composer cannot publish, so
 * packages arrive by PUT. composer/path.ts says where they are stored.
 */

import type { Format } from '../protocol/format/format.js'
import { ask, read, write } from '../protocol/format/route.js'
import { download, remove } from './composer/archives.js'
import { audit } from './composer/audit.js'
import { bareFiles } from './composer/bare-file.js'
import { packageClients } from './composer/clients.js'
import { admits, pinned } from './composer/constraint.js'
import { layout } from './composer/export-layout.js'
import { facts, licenceOf } from './composer/facts.js'
import { installed } from './composer/installed.js'
import { lock } from './composer/lock.js'
import { readMalware } from './composer/malware.js'
import { readPackage, readRoot } from './composer/metadata.js'
import { ownPath } from './composer/path.js'
import { readProviders } from './composer/providers.js'
import { publish } from './composer/publish.js'
import { listNames, search } from './composer/search.js'
import { upstream } from './composer/upstream.js'
import { compareVersions, isBranch, withoutReference } from './composer/version.js'
import { fieldsIn } from './text/facts.js'

const PART = /[a-z0-9_.-]+/
const params = { vendor: PART, name: PART }
const packageIn = ({ vendor, name, document }: Record<string, string>): string =>
  `${vendor}/${name ?? document?.replace(/(?:~dev)?\.json$/, '')}`

export const composer: Format = {
  name: 'composer',
  yieldsName: true,
  title: 'Composer',
  synonyms: ['php'],
  sign: { letters: 'PHP', colour: '#4f5b93' },
  hashes: ['sha1'],
  routes: [
    read('/packages.json', readRoot, { lists: true }),
    read('/list.json', listNames, { lists: true }),
    read('/search.json', search, { lists: true, asksUpstreams: true }),
    read('/providers.json', readProviders, { lists: true, asksUpstreams: true }),
    ask('/security-advisories', audit, { lists: true, asksUpstreams: true }),
    ask('/malware', readMalware, { lists: true, asksUpstreams: true }),
    read('/p2/:vendor/:document', readPackage, {
      params: { vendor: PART, document: /[a-z0-9_.-]+(?:~dev)?\.json/ },
      subject: packageIn,
    }),
    read('/:vendor/:name/:version/:file*', download, { params: { ...params, file: /[^/]+(?:\/[^/]+)?/ } }),

    write('DELETE', '/:vendor/:name/:version/:file', remove, { params, action: 'delete' }),
    write('PUT', '/packages/upload/:vendor/:name/:version*', publish, { params, subject: packageIn }),
    // Only the archive names the package, so the handler checks access itself.
    write('PUT', '/', publish, { checksAccess: true }),
    write('PUT', '/:archive*', publish, { params: { archive: /.+\.zip/ }, checksAccess: true }),
  ],
  ownPath,
  /** Composer prints `warning`, if the content type has no charset. It asks each repository for each name, so a 404 is no news. */
  error: ({ message, code }, status) => ({
    status,
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ [status === 404 && code !== 'audit_unavailable' ? 'message' : 'warning']: message, code }),
  }),
  settings: {
    audit: {
      description: 'With `off`, Composer leaves this repository out of audits, and asks only the others of a project',
      values: ['on', 'off'],
      isForAllTypes: true,
    },
  },

  grammar: {
    name: (text) => text.toLowerCase(),
    compare: compareVersions,
    listsNoSiblingDigests: true,
    admits,
    pinned,
    licence: (meta) => licenceOf(fieldsIn(meta)),
  },
  places: ({ version }) => [isBranch(version) ? withoutReference(version) : 'releases'],
  facts,
  installed,
  advisories: { ecosystems: ['Packagist'], archives: ['Packagist'] },
  upstream,
  lock,
  bareFiles,
  layout,
  imports: async () => (await import('./composer/imported.js')).imports,
  inventory: async () => (await import('./composer/inventory.js')).inventory,
  packageClients,
}
