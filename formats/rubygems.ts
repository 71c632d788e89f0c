/**
 * RubyGems: the compact index that Bundler and `gem install` read, the lists and specifications in Ruby's own format, and the commands of
 * `gem`. A version for one platform is a version of its own. Its gem is stored at /{gem}/{gem}-{version}.gem, next to its specification.
 */

import type { Format } from '../protocol/format/format.js'
import { rootRoute } from '../protocol/format/root-route.js'
import { read, write } from '../protocol/format/route.js'
import { said } from './rubygems/answer.js'
import { bareFiles } from './rubygems/bare-file.js'
import { packageClients } from './rubygems/clients.js'
import { readEntry } from './rubygems/entry.js'
import { facts } from './rubygems/facts.js'
import { readGem, readInfo, readSpecFile } from './rubygems/info.js'
import { installed } from './rubygems/installed.js'
import { indexSets, isList } from './rubygems/lists.js'
import { lock } from './rubygems/lock.js'
import { nameInFile, parseVersionKey } from './rubygems/name.js'
import { addOwner, readOwners, removeOwner } from './rubygems/owners.js'
import { publish } from './rubygems/publish.js'
import { readList } from './rubygems/read-list.js'
import { signIn } from './rubygems/sign-in.js'
import { upstream } from './rubygems/upstream.js'
import { compareVersions } from './rubygems/version.js'
import { gemIn, readVersions } from './rubygems/versions-json.js'
import { yank } from './rubygems/yank.js'
import { suitsByPath } from './text/platform.js'

/** Access is always checked for the gem's name, wherever it is in the path. */
/** A gem may be called `versions`, like the list of all gems, which needs more rights. */
const subjectOf = (gem: string) => (isList(gem) ? `${gem}/` : gem)
const OF_GEM = { subject: ({ gem = '' }: Record<string, string>) => subjectOf(gem) }
const OF_FILE = { subject: ({ file = '', spec = file }: Record<string, string>) => `${nameInFile(spec)}/${spec}` }
const OF_DOCUMENT = {
  params: { document: /[^/]+\.json/ },
  subject: ({ document = '' }: Record<string, string>) => subjectOf(gemIn(document)),
}
const ALL = { whole: true }

export const rubygems: Format = {
  name: 'rubygems',
  title: 'RubyGems',
  synonyms: ['ruby', 'gem'],
  sign: { letters: 'Rb', colour: '#9b1c2e' },
  nexus: { usesOwnName: true },
  hashes: ['md5'],
  alias: 'gems',
  routes: [
    // RubyGems 3.3 looks here to find out whether there is a compact index.
    read('/', async () => said('Gems: this is the address for gem sources and Gemfiles.\n'), { lists: true }),
    read('/versions', readList, ALL),
    read('/names', readList, ALL),
    read('/specs.4.8.gz', readList, ALL),
    read('/latest_specs.4.8.gz', readList, ALL),
    read('/prerelease_specs.4.8.gz', readList, ALL),
    read('/info/:gem', readInfo, OF_GEM),
    read('/gems/:file', readGem, { ...OF_FILE, params: { file: /[^/]+\.gem/ } }),
    read('/quick/Marshal.4.8/:spec', readSpecFile, { ...OF_FILE, params: { spec: /[^/]+\.gemspec\.rz/ } }),

    // The gem is named in the request body, so the handlers check access themselves.
    write('POST', '/api/v1/gems', publish, { checksAccess: true }),
    write('DELETE', '/api/v1/gems/yank', yank, { checksAccess: true }),
    read('/api/v1/gems/:gem/owners.yaml', readOwners, OF_GEM),
    read('/api/v1/versions/:document', readVersions, OF_DOCUMENT),
    write('POST', '/api/v1/gems/:gem/owners', addOwner, OF_GEM),
    write('DELETE', '/api/v1/gems/:gem/owners', removeOwner, OF_GEM),
  ],
  logins: [rootRoute('POST', '/api/v1/api_key', signIn)],

  /** `gem` sends its API key alone, without an authentication scheme. */
  credentials: ({ headers }) => {
    const sent = headers.get('authorization')?.trim()
    return sent === undefined || /\s/.test(sent) ? undefined : `Bearer ${sent}`
  },
  /** `gem` prints the body. */
  withNotice: (reply, line) => ({ ...reply, body: line }),
  error: ({ message }, status) => said(message, status),

  contentType: () => 'application/octet-stream',
  indexSets,
  upstream,
  lock,
  grammar: {
    compare: compareVersions,
    roleOf: (path) => (path.endsWith('.gemspec.rz') ? 'description' : undefined),
    // Several licences are alternatives.
    licence: (meta) => readEntry(meta).licenses?.join(' OR '),
  },
  facts,
  suits: suitsByPath(/-\d[\w.]{0,64}-([a-z][\w-]{0,64})\.gem$/),
  installed,
  advisories: { ecosystems: ['RubyGems'], archives: ['RubyGems'] },
  purl: {
    type: 'gem',
    details: ({ version: key }) => {
      const { version, platform } = parseVersionKey(key)
      return { version, qualifiers: version === key ? {} : { platform } }
    },
  },

  bareFiles,
  imports: async () => (await import('./rubygems/imported.js')).imports,
  packageClients,
  inventory: async () => (await import('./rubygems/inventory.js')).inventory,
}
