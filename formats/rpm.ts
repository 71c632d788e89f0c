/**
 * RPM repositories for dnf, yum and zypper: packages under any path, and the signed indexes in repodata/, which the primary writes after
 * each change.
 */

import type { Format } from '../protocol/format/format.js'
import { read, write } from '../protocol/format/route.js'
import { eachVersion } from '../protocol/registry/retention/retention.js'
import { advisories } from './rpm/advisories.js'
import { bareFiles } from './rpm/bare-file.js'
import { packageClients } from './rpm/clients.js'
import { firstFields } from './rpm/entry.js'
import { putExtra, removeExtra } from './rpm/extras.js'
import { facts } from './rpm/facts.js'
import { indexSets } from './rpm/index-set.js'
import { installed } from './rpm/installed.js'
import { INDEXES, parseFileName, places } from './rpm/name.js'
import { put, upload } from './rpm/publish.js'
import { purl } from './rpm/purl.js'
import { get, getIndex, remove } from './rpm/serve.js'
import { upstream } from './rpm/upstream.js'
import { compareVersions } from './rpm/version.js'
import { filesBeside } from './text/beside.js'
import { suitsByPath } from './text/platform.js'

/** A package can have any path, which need not tell its name. */
const OF_FILE = { package: ({ path = '' }: Record<string, string>) => parseFileName(path)?.name }

export const rpm: Format = {
  name: 'rpm',
  alias: 'yum',
  title: 'RPM',
  sign: { letters: 'rpm', colour: '#7a1f1f' },
  // Cairn's versions end with the architecture.
  nexus: { of: ({ version }) => ({ version: version.replace(/\.\w{1,32}$/, '') }) },
  hashes: [],
  routes: [
    read('/repodata/:file', getIndex, { whole: true }),
    write('PUT', '/repodata/:file', putExtra),
    write('DELETE', '/repodata/:file', removeExtra, { action: 'delete' }),
    // The package decides under which path it is stored, so the handler checks access itself.
    write('POST', '/upload', upload, { checksAccess: true }),
    write('PUT', '/upload', upload, { checksAccess: true }),
    read('/:path*', get),
    write('PUT', '/:path*', put, OF_FILE),
    write('DELETE', '/:path*', remove, { ...OF_FILE, action: 'delete' }),
  ],
  indexSets,
  // What people write about the packages stays until they remove it.
  retainable: async (repository, name, keep) =>
    name.startsWith(`${INDEXES}/`) ? undefined : eachVersion(repository, name, {}, keep),
  places,
  upstream,
  grammar: {
    path: () => undefined,
    mentioned: (path) => filesBeside(path).flatMap((file) => parseFileName(file)?.name ?? []),
    compare: compareVersions,
    licence: (meta) => (firstFields(meta) as { licence?: string }).licence,
  },
  bareFiles,
  imports: async () => (await import('./rpm/imported.js')).imports,
  signatures: async () => (await import('./rpm/signatures.js')).signatures,
  packageClients,
  facts,
  suits: suitsByPath(/\.(\w{1,32})\.rpm$/),
  dependencies: async () => (await import('./rpm/needs.js')).readDependencies,
  installed,
  purl,
  advisories,
  inventory: async () => (await import('./rpm/inventory.js')).inventory,
}
