/**
 * Repositories for apk and apko. Packages lie at {folder}/{architecture}/{name}-{version}.apk, where the folder is usually a branch with a
 * section, such as v3.22/main. The primary writes a signed APKINDEX.tar.gz beside them. The ADB files of apk 3 are left out.
 */

import type { Format } from '../protocol/format/format.js'
import { read, write } from '../protocol/format/route.js'
import { advisories, purl } from './alpine/advisories.js'
import { bareFiles } from './alpine/bare-file.js'
import { packageClients } from './alpine/clients.js'
import { firstFields } from './alpine/entry.js'
import { facts } from './alpine/facts.js'
import { indexSets } from './alpine/index-sets.js'
import { installed } from './alpine/installed.js'
import { KEY_FILE } from './alpine/keys.js'
import { lock } from './alpine/lock.js'
import { parseFileName, places } from './alpine/name.js'
import { remove, upload } from './alpine/publish.js'
import { get, getIndex, getNewestKey } from './alpine/serve.js'
import { upstream } from './alpine/upstream.js'
import { admits, compareVersions } from './alpine/version.js'
import { mergedByFile } from './generic/version-files.js'
import { filesBeside } from './text/beside.js'
import { suitsByPath } from './text/platform.js'

const INDEX = /APKINDEX(?:\.tar)?\.gz/

export const alpine: Format = {
  name: 'alpine',
  yieldsName: true,
  title: 'Alpine',
  synonyms: ['apk'],
  sign: { letters: 'apk', colour: '#0d597f' },
  hashes: [],
  routes: [
    // Indexes list all packages, so they are for readers of the whole repository.
    read('/:directory*/:index', (call) => getIndex(call, `${call.params.directory}/${call.params.index}`), {
      whole: true,
      params: { index: INDEX },
    }),
    read('/:keys*', (call) => getIndex(call, call.params.keys), { whole: true, params: { keys: KEY_FILE } }),
    read('/key', getNewestKey, { whole: true }),
    read('/:path*', get),
    // The package decides under which path it is stored, so the handler checks access itself.
    write('PUT', '/:path*', upload, { checksAccess: true }),
    write('DELETE', '/:path*', remove, { action: 'delete', package: ({ path = '' }) => parseFileName(path)?.package }),
  ],
  indexSets,
  upstream,
  grammar: {
    path: () => undefined,
    mentioned: (path) => filesBeside(path).flatMap((file) => parseFileName(file)?.package ?? []),
    compare: compareVersions,
    admits,
    licence: (meta) => firstFields(meta).L || undefined,
  },
  facts,
  suits: suitsByPath(/(?:^|\/)(\w{1,32})\/[^/]{1,255}\.apk$/),
  dependencies: async () => (await import('./alpine/needs.js')).readDependencies,
  places,
  merging: mergedByFile('stanzas'),
  installed,
  advisories,
  purl,
  lock,
  bareFiles,
  imports: async () => (await import('./alpine/imported.js')).imports,
  inventory: async () => (await import('./alpine/inventory.js')).inventory,
  packageClients,
}
