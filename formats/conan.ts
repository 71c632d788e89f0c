/**
 * Conan 2: the client's REST interface, version 2. Recipes and their binaries have revisions, which are named after their contents. A
 * revision exists as soon as its conanmanifest.txt arrives.
 */

import type { Format } from '../protocol/format/format.js'
import { rootRoute } from '../protocol/format/root-route.js'
import { read, write } from '../protocol/format/route.js'
import { contentTypeOf } from '../protocol/http/mime.js'
import { text } from '../protocol/http/reply.js'
import { bareFiles } from './conan/bare-file.js'
import { readBinaryRevisions, readLatestBinary, searchBinaries } from './conan/binaries.js'
import { packageClients } from './conan/clients.js'
import { JSON_TYPE } from './conan/document.js'
import { facts } from './conan/facts.js'
import { readFile, readFiles } from './conan/files.js'
import { lock } from './conan/lock.js'
import { parsePath, versionFolder } from './conan/path.js'
import { promotion } from './conan/promotion.js'
import { putFile } from './conan/put.js'
import {
  folderOf,
  parseRecipe,
  parseReference,
  pathOfPackage,
  type Reference,
  recipeOf,
  textOf,
  uploadedTo,
} from './conan/reference.js'
import { removeBinaries, removeBinary, removedWith, removeRecipe, restoredWith } from './conan/remove.js'
import { retainable } from './conan/retainable.js'
import { readLatest, readRevisions } from './conan/revisions.js'
import { isAcrossNames, searchRecipes } from './conan/search.js'
import { upkeep } from './conan/upkeep.js'
import { upstream } from './conan/upstream.js'
import { authenticate, checkCredentials, ping } from './conan/users.js'
import { compareVersions } from './conan/version-order.js'
import { storedLicence } from './text/facts.js'

/** Access is checked for the reference, with which all paths of its files begin. */
const OF_REFERENCE = { subject: (params: Record<string, string>) => folderOf(params as unknown as Reference) }
const DELETES = { ...OF_REFERENCE, action: 'delete' } as const
/** For everybody who may read anything here. */
const FOR_READERS = { lists: true }

const REFERENCE = '/v2/conans/:name/:version/:user/:channel'
const RECIPE = `${REFERENCE}/revisions/:recipe` as const
const BINARY = `${RECIPE}/packages/:id` as const
const BINARY_REVISION = `${BINARY}/revisions/:revision` as const

export const conan: Format = {
  name: 'conan',
  title: 'Conan',
  synonyms: ['c++', 'cpp', 'c and c++'],
  sign: { letters: 'C++', colour: '#2b5f9e' },
  nexus: { of: ({ path }) => ({ name: path.slice(0, path.indexOf('/')) }) },
  hashes: ['md5', 'sha1'],
  routes: [
    read('/v1/ping', ping, FOR_READERS),
    read('/v2/users/check_credentials', checkCredentials, FOR_READERS),
    read('/v2/conans/search', searchRecipes, { ...FOR_READERS, asksUpstreams: isAcrossNames }),

    read(`${REFERENCE}/latest`, readLatest, OF_REFERENCE),
    read(`${REFERENCE}/revisions`, readRevisions, OF_REFERENCE),
    read(`${REFERENCE}/search`, searchBinaries, OF_REFERENCE),

    read(`${RECIPE}/search`, searchBinaries, OF_REFERENCE),
    read(`${RECIPE}/files`, readFiles, OF_REFERENCE),
    read(`${RECIPE}/files/:path*`, readFile, OF_REFERENCE),
    write('PUT', `${RECIPE}/files/:path*`, putFile, { ...OF_REFERENCE, takesChecksum: true }),
    write('DELETE', RECIPE, removeRecipe, DELETES),
    write('DELETE', `${RECIPE}/packages`, removeBinaries, DELETES),

    read(`${BINARY}/latest`, readLatestBinary, OF_REFERENCE),
    read(`${BINARY}/revisions`, readBinaryRevisions, OF_REFERENCE),
    read(`${BINARY_REVISION}/files`, readFiles, OF_REFERENCE),
    read(`${BINARY_REVISION}/files/:path*`, readFile, OF_REFERENCE),
    write('PUT', `${BINARY_REVISION}/files/:path*`, putFile, { ...OF_REFERENCE, takesChecksum: true }),
    write('DELETE', BINARY_REVISION, removeBinary, DELETES),
  ],
  logins: [
    rootRoute('GET', '/v2/users/authenticate', authenticate),
    rootRoute('POST', '/v2/users/authenticate', authenticate),
  ],
  contentType: (path) => (parsePath(path)?.isDocument ? JSON_TYPE : contentTypeOf(path)),
  /** The client prints the text. While something is unavailable, it waits for Retry-After several times for each file before it gives up. */
  error: ({ message }, status) => text(message, status, status === 503 ? { 'retry-after': '1' } : {}),
  upstream,
  removedWith,
  restoredWith,
  retainable,
  upkeep,
  grammar: {
    licence: storedLicence,
    // A binary has the licence of its recipe.
    entriesMayLackLicence: true,
    listsNoSiblingDigests: true,
    hasSoftPins: true,
    path: pathOfPackage,
    compare: compareVersions,
    release: (name) => {
      const reference = parseReference(name)
      return reference && recipeOf(reference)
    },
    // Searches ignore case, so `ZLIB` would tell an upstream the private name `zlib`.
    enclosing: (name) => {
      const reference = parseReference(name)
      const recipe = reference ? recipeOf(reference).package : name
      return recipe === recipe.toLowerCase() ? [] : [recipe.toLowerCase()]
    },
    revisions: ({ package: name, version }) => {
      const reference = parseRecipe(name)?.(version)
      return reference && textOf(reference)
    },
  },
  promotion,
  facts,
  dependencies: async () => (await import('./conan/needs.js')).readDependencies,
  advisories: { ecosystems: ['ConanCenter'] },
  purl: { name: (recipe) => recipe.replace(/^([^/]+)\/([^/]+)\/.*$/, '$2/$1') },
  isVersion: ({ package: name }) => !parseReference(name) && !uploadedTo(name),
  versionFolder,
  merging: { isTransient: ({ package: name }) => uploadedTo(name) !== undefined },
  lock,
  packageClients,
  bareFiles,
  imports: async () => (await import('./conan/imported.js')).imports,
  inventory: async () => (await import('./conan/inventory.js')).inventory,
}
