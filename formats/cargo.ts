/**
 * Cargo registries: the sparse index and the web API, with the paths that the registries chapter of the Cargo book defines. A version's
 * record holds its index line exactly as it is served. The .crate file is stored at /{crate}/{crate}-{version}.crate.
 */

import type { Format } from '../protocol/format/format.js'
import { read, write } from '../protocol/format/route.js'
import { json } from '../protocol/http/reply.js'
import type { HttpRequest } from '../protocol/http/request.js'
import { bareFiles } from './cargo/bare-file.js'
import { packageClients } from './cargo/clients.js'
import { download } from './cargo/download.js'
import { facts } from './cargo/facts.js'
import { installed } from './cargo/installed.js'
import { lock } from './cargo/lock.js'
import { readMe, readUser } from './cargo/me.js'
import { idOf } from './cargo/name.js'
import { ownPath } from './cargo/other-paths.js'
import { addOwners, readOwners, removeOwners } from './cargo/owners.js'
import { promotion } from './cargo/promotion.js'
import { publish } from './cargo/publish.js'
import { search } from './cargo/search.js'
import { readConfig, readIndex } from './cargo/sparse.js'
import { readCrate } from './cargo/summary.js'
import { upstream } from './cargo/upstream.js'
import { unyank, yank } from './cargo/yank.js'
import { fieldsIn, textOr } from './text/facts.js'
import { admitsSemver, compareSemver } from './text/semver.js'

/** Access is checked for the crate's name in its canonical form, which its records and files use as well. */
const OF_CRATE = { subject: ({ crate = '' }: Record<string, string>) => idOf(crate) }
const NAME = { crate: /[a-z0-9_-]+/ }
const PAIR = /[a-z0-9_-]{2}/

export const cargo: Format = {
  name: 'cargo',
  title: 'Cargo',
  synonyms: ['rust', 'crates'],
  sign: { letters: 'Rs', colour: '#8a4b1f' },
  hashes: [],
  ownPath,
  routes: [
    read('/config.json', readConfig, { lists: true }),
    read('/1/:crate', readIndex, { ...OF_CRATE, params: NAME }),
    read('/2/:crate', readIndex, { ...OF_CRATE, params: NAME }),
    read('/3/:first/:crate', readIndex, { ...OF_CRATE, params: NAME }),
    read('/:first/:second/:crate', readIndex, { ...OF_CRATE, params: { ...NAME, first: PAIR, second: PAIR } }),

    // The name of the crate is in the request body, so the handler checks access itself.
    write('PUT', '/api/v1/crates/new', publish, { checksAccess: true }),
    read('/api/v1/crates', search, { lists: true, asksUpstreams: true }),
    read('/api/v1/crates/:crate', readCrate, OF_CRATE),
    read('/api/v1/crates/:crate/:version/download', download, OF_CRATE),
    write('DELETE', '/api/v1/crates/:crate/:version/yank', yank, OF_CRATE),
    write('PUT', '/api/v1/crates/:crate/:version/unyank', unyank, OF_CRATE),
    read('/api/v1/crates/:crate/owners', readOwners, OF_CRATE),
    write('PUT', '/api/v1/crates/:crate/owners', addOwners, OF_CRATE),
    write('DELETE', '/api/v1/crates/:crate/owners', removeOwners, OF_CRATE),
    read('/me', readMe),
    read('/api/v1/me', readUser),
  ],

  /** Cargo sends the bare token, without an authentication scheme. */
  credentials: ({ headers }) => {
    const sent = headers.get('authorization')?.trim()
    return sent === undefined || /\s/.test(sent) ? undefined : `Bearer ${sent}`
  },

  /** Cargo prints `detail`, and asks the user to log in at the URL in the challenge. */
  withNotice: (reply, line) => ({ ...reply, body: JSON.stringify({ warnings: { other: [line] } }) }),
  error: ({ message, kind }, status, request) =>
    json(
      { errors: [{ detail: message }] },
      status,
      kind === 'unauthenticated' ? { 'www-authenticate': `Cargo login_url="${pageOf(request)}", ${CHALLENGE}` } : {},
    ),

  grammar: {
    name: idOf,
    compare: compareSemver,
    licence: (meta) => textOr(fieldsIn(meta).license),
    // Earlier releases recorded only the licence of a crate's newest version.
    entriesMayLackLicence: true,
    listsNoSiblingDigests: true,
    // A version alone stands for all that are compatible with it.
    admits: (range, version) => admitsSemver(range.replace(/(^|,\s*)(\d[^*,]*)(?=,|$)/g, '$1^$2'), version),
  },
  promotion,
  facts,
  nextRequests: async () => (await import('./cargo/next.js')).readNextRequests,
  installed,
  // OSV's name for this ecosystem goes on after a dot. The update finds its folder in OSV's list of ecosystems.
  advisories: { ecosystems: ['crates'], archives: ['crates'], archiveTitle: 'Cargo' },
  lock,
  upstream,

  bareFiles,
  imports: async () => (await import('./cargo/imported.js')).imports,
  packageClients,
  inventory: async () => (await import('./cargo/inventory.js')).inventory,
}

const CHALLENGE = 'Basic realm="Cairn", Bearer realm="Cairn"'

/** The page that explains tokens. It lies beside config.json, for which cargo receives its first challenge. */
function pageOf({ origin, path }: HttpRequest): string {
  return `${origin}${path.replace(/\/(?:config\.json|api\/v1\/.*|me)$/s, '').replaceAll('"', '%22')}/me`
}
