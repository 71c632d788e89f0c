/**
 * Reads other gem servers as upstreams. The page of a gem in the compact index becomes a listing, whose lines are served unchanged. Lists of
 * all gems are passed on as they are.
 */

import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import { checkBeginning } from '../text/checked-beginning.js'
import { factsOf, textOr } from '../text/facts.js'
import { readGemInfo, urlOf } from './gem-info.reader.js'
import { readSpecYaml } from './gemspec.reader.js'
import { isList, LISTS, NAMES } from './lists.js'
import { gemInFile, isName, versionKey } from './name.js'

/** The beginning of a list of all gems: that of the compact index, or gzip's. */
const LIST = /^(?:created_at:|---|.\x8b)/s

export const upstream: UpstreamProtocol = {
  factsIn: async ({ path, entry }) => {
    if (!path.endsWith('.gem')) return undefined
    const bytes = await entry(/^metadata$/)
    const spec = bytes && (await readSpecYaml(bytes, undefined, { client: 'upstreams' }))
    return factsOf({ licence: textOr(spec?.licenses.join(' OR ')) })
  },
  whereToFind: '“gem sources” prints it',
  askClient: { command: 'gem', args: ['sources'], address: /^(https?:\S+)/m },
  probe: { entry: { paths: ['versions', 'specs.4.8.gz'], pattern: LIST } },
  listing: {
    ask: (name) => (isName(name) ? { path: `info/${name}` } : undefined),
    parse: async (name, document, _, recorded) => {
      const listing = await readGemInfo(document, name, { client: 'upstreams' })
      // Some servers also send an empty page for a gem that they have never had.
      return { ...listing, withdrawn: recorded !== undefined && listing.versions.length === 0 }
    },
    withdraws: true,
    packageOf: (path) => {
      if (isList(path)) return LISTS
      const [name = '', file = '', more] = path.split('/')
      return isName(name) && file.startsWith(`${name}-`) && more === undefined ? name : undefined
    },
    unlisted: (path) => (isList(path) ? '' : undefined),
    // Servers without a compact index: GitLab, Artifactory by default, and folders that `gem generate_index` made.
    withoutListing: (path) => {
      const [folder, file = ''] = path.split('/')
      const gem = gemInFile(file)
      return gem && gem.name === folder ? { version: versionKey(gem), url: urlOf(path) } : undefined
    },
  },
  // Some servers send the names without a head.
  checkFile: async (path, body) => (isList(path) && path !== NAMES ? checkBeginning(path, body, LIST) : undefined),
  mutable: isList,
}
