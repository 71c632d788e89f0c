/**
 * APT repositories: signed indexes of suites and of a flat repository, which the primary builds, and the packages themselves at
 * /pool/{package}/{version}/{file}.
 */

import type { Format } from '../protocol/format/format.js'
import { read, write } from '../protocol/format/route.js'
import { advisories } from './debian/advisories.js'
import { bareFiles } from './debian/bare-file.js'
import { packageClients } from './debian/clients.js'
import { places } from './debian/entry.js'
import { facts } from './debian/facts.js'
import { receive } from './debian/incoming.js'
import { indexSets } from './debian/index-sets.js'
import { installed } from './debian/installed.js'
import { canonicalName, filePath, packageIn, packagePath } from './debian/name.js'
import { SUITE } from './debian/place.js'
import { purl } from './debian/purl.js'
import { readIndex } from './debian/read.js'
import { removeFile, removeFromSuite } from './debian/remove.js'
import { uploadFile, uploadToDefault, uploadToSuite } from './debian/upload.js'
import { packageBeside, upstream } from './debian/upstream.js'
import { compareVersions } from './debian/version.js'
import { listing } from './generic/listing.js'
import { mergedByFile } from './generic/version-files.js'
import { suitsByPath } from './text/platform.js'

const INDEX = /(?:dists|by-hash)\/.+|(?:In)?Release|Release\.gpg|(?:Packages|Sources)(?:\.[a-z0-9]+)?|key\.(?:asc|gpg)/

/** For uploads whose address ends with the name of a package's file. */
const OF_FILE = {
  subject: ({ file = '' }: Record<string, string>) => packagePath(packageIn(file)),
  package: ({ file = '' }: Record<string, string>) => packageIn(file),
}

export const debian: Format = {
  name: 'debian',
  alias: 'apt',
  title: 'Debian',
  synonyms: ['deb'],
  sign: { letters: 'deb', colour: '#a80030' },
  hashes: [],
  settings: {
    default_suite: { description: 'The suite for packages that are sent with POST, as to Nexus', values: SUITE },
    release_fields: {
      description:
        'Whose Origin, Label, Suite, Codename and similar fields the Release files of a virtual repository have',
      values: ['cairn', 'upstream'],
      isForAllTypes: true,
    },
  },
  // Gitea's name for the key
  ownPath: (path) => (path === '/repository.key' ? '/key.asc' : path),
  routes: [
    read('/:path*', listing, { params: { path: /(?:.*\/)?/ } }),
    // Indexes list all packages, so they are for readers of the whole repository.
    read('/:index*', readIndex, { whole: true, params: { index: INDEX } }),

    // The name of the package is in the request's body, so the handler checks access itself.
    write('PUT', '/pool/:suite/:component/upload', uploadToSuite, { checksAccess: true }),
    write('POST', '/', uploadToDefault, { checksAccess: true }),
    write('PUT', '/incoming/:file', receive, OF_FILE),
    write('PUT', '/:file*', uploadFile, {
      ...OF_FILE,
      package: ({ file = '' }) => (file.includes('_') ? packageIn(file) : undefined),
      params: { file: /[^;]+\.deb(?:;.*)?/ },
    }),

    write('DELETE', '/pool/:suite/:component/:package/:version/:architecture', removeFromSuite, {
      action: 'delete',
      subject: ({ package: name = '', version = '' }) => filePath(name, version, ''),
      package: ({ package: name = '' }) => canonicalName(name),
    }),
    write('DELETE', '/pool/:package/:version/:file', removeFile, { action: 'delete' }),
  ],
  indexSets,
  grammar: { name: canonicalName, path: packagePath, compare: compareVersions, mentioned: packageBeside },
  facts,
  suits: suitsByPath(/_([a-z0-9-]{1,32})\.[du]?deb$/),
  dependencies: async () => (await import('./debian/needs.js')).readDependencies,
  places,
  merging: mergedByFile('artifacts'),
  installed,
  advisories,
  purl,
  upstream,

  bareFiles,
  imports: async () => (await import('./debian/imported.js')).imports,
  signatures: async () => (await import('./debian/signatures.js')).signatures,
  packageClients,
  inventory: async () => (await import('./debian/inventory.js')).inventory,
}
