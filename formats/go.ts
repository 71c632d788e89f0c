/**
 * Go modules, served with the GOPROXY protocol: /{module}/@v/list, {version}.info, .mod and .zip, and /{module}/@latest. Names in paths are
 * escaped ("!" and a lowercase letter for each capital); packages in the records have the real module path. Paths below sumdb/ are those of
 * checksum databases, if an upstream gives access to any.
 */

import type { Format } from '../protocol/format/format.js'
import { read, write } from '../protocol/format/route.js'
import { text } from '../protocol/http/reply.js'
import { MODULE } from './go/address.js'
import { bareFiles } from './go/bare-file.js'
import { retractions } from './go/choose.js'
import { packageClients } from './go/clients.js'
import { putModuleFile } from './go/derived-files.js'
import { escapeCase } from './go/escape.js'
import { facts } from './go/facts.js'
import { readLatest, readList, readVersion } from './go/indexes.js'
import { installed } from './go/installed.js'
import { lock } from './go/lock.js'
import { enclosingPaths, withNestingHint } from './go/nested.js'
import { removeVersion } from './go/remove.js'
import { moduleLookedUp, roleOf, upstream } from './go/upstream.js'
import { compareTexts } from './go/version.js'

const OF_MODULE = { params: { module: MODULE } }

export const go: Format = {
  name: 'go',
  title: 'Go',
  synonyms: ['golang'],
  sign: { letters: 'Go', colour: '#00707f' },
  hashes: [],
  routes: [
    read('/:module/@v/list', withNestingHint(readList), OF_MODULE),
    read('/:module/@latest', withNestingHint(readLatest), OF_MODULE),
    read('/:module/@v/:file', withNestingHint(readVersion), OF_MODULE),
    write('PUT', '/:module/@v/:file', putModuleFile, OF_MODULE),
    write('DELETE', '/:module/@v/:file', removeVersion, { ...OF_MODULE, action: 'delete' }),
  ],

  /** The go command prints the text of a failed reply if it is plain text. */
  error: ({ message }, status) => text(`${message}\n`, status),

  upstream,
  grammar: {
    path: escapeCase,
    compare: compareTexts,
    listsNoSiblingDigests: true,
    enclosing: enclosingPaths,
    mentioned: moduleLookedUp,
    roleOf,
    hasSoftPins: true,
  },
  facts,
  dependencies: async () => (await import('./go/needs.js')).readDependencies,
  retractions,
  installed,
  // The hosts of most modules ignore case, so a proxy serves a module under each spelling.
  advisories: {
    ecosystems: ['Go'],
    archives: ['Go'],
    ignoresCase: true,
    comparable: (version) => version.replace(/\+incompatible$/, ''),
  },
  purl: { type: 'golang' },
  lock,

  bareFiles,
  imports: async () => (await import('./go/imported.js')).imports,
  packageClients,
}
