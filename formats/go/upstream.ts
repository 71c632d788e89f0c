/**
 * Reads other module proxies as upstreams. The @v/list of a module becomes a listing. The .info, .mod and .zip files are requested by their
 * path and stored unchanged, so that times and contents are those of the upstream. The same applies to paths below sumdb/, where a proxy
 * gives access to checksum databases (golang.org/design/25530-sumdb): the go command verifies their contents, whatever the source.
 */

import type { OfferedVersion, PackageListing } from '../../protocol/contract/records/listing.js'
import type { DocumentSource, UpstreamProtocol } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { checkBeginning, isLabelledAsText } from '../text/checked-beginning.js'
import { isObject, parseJson } from '../text/json.js'
import { plausibleTime } from '../text/time.js'
import { parseModuleFile, pathOf } from './address.js'
import { escapeCase, unescapeCase } from './escape.js'
import { faultOfModule } from './path.js'
import { parseVersion } from './version.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'
const LOOKUP = '/lookup/'
const MAX_VERSION = 256
const MOST_LINES = 100_000
/** The go.mod of a replacement needs no line with `module`, and may be empty. No sentence follows that word, as in "module not found". */
const GO_MOD =
  /^(?:\xef\xbb\xbf)?\s*(?:$|\/[/*]|(?:go|godebug|toolchain|tool|require|replace|exclude|retract|ignore)[\s(]|module(?! \w+ \w)[\s("])|\n[ \t]*module\s/
/** Tiles and records never change, but `supported` and `latest` can. */
const DATABASE =
  /^(sumdb\/[^@]+?)\/(?:(supported|latest)|lookup\/.+|tile\/\d+\/(?:data|\d+)\/(?:x\d{3}\/)*\d{3}(?:\.p\/\d+)?)$/s

export const upstream: UpstreamProtocol = {
  whereToFind: '“go env GOPROXY” prints it, before the comma',
  askClient: { command: 'go', args: ['env', 'GOPROXY'], address: /(https?:[^\s,|]+)/ },
  probe: { sample: 'golang.org/x/text' },
  // The time in an .info file is that of a commit, which its author chooses. Few proxies send Last-Modified.
  isUndated: true,
  listing: {
    ask: (name) => (faultOfModule(name) === undefined ? { path: `${escapeCase(name)}/@v/list` } : undefined),
    parse: parseList,
    packageOf: (path) => fileAt(path)?.package,
    unlisted: (path) => fileAt(path)?.version,
    datedBy: ({ package: module, version }) => [pathOf(module, version, 'mod'), pathOf(module, version, 'info')],
  },
  checkFile: async (path, body, unconfirmedType) => {
    // The go command ignores unknown lines in the go.mod of a dependency, so its beginning alone proves nothing.
    if (path.startsWith('sumdb/') || (path.endsWith('.mod') && !isLabelledAsText(unconfirmedType))) return
    await checkBeginning(path, body, path.endsWith('.zip') ? /^PK/ : path.endsWith('.mod') ? GO_MOD : /"Version"/i)
  },
  mutable: (path) => fileAt(path)?.changes ?? false,
  dateBeside: (path) =>
    roleOf(path) === 'pointer'
      ? undefined
      : { path: path.replace(/\.(?:zip|mod)$/, '.info'), read: commitTime, isDeclared: true },
}

/**
 * Each line is a version, optionally followed by a time. The list may be empty for a module that only has pseudo-versions; the upstream's
 * @latest is then offered. Throws `upstream`.
 */
export async function parseList(
  name: string,
  document: Uint8Array,
  asking: Pick<DocumentSource, 'read'>,
): Promise<PackageListing> {
  const text = Buffer.from(document).toString('latin1')
  const lines = text.split('\n', MOST_LINES + 1)
  if (lines.length > MOST_LINES) throw pastLimit("The upstream's list of versions", MOST_LINES, 'lines')
  const offers: OfferedVersion[] = []
  for (const line of lines) {
    if (pace.isDue) await pace.rest()
    const [version = ''] = line.trim().split(/\s+/, 1)
    offers.push(...offer(version))
  }
  if (offers.length === 0 && text.trim() !== '')
    throw new RegistryError('upstream', `The upstream's answer is no list of versions of ${name}`)
  const versions = offers.length > 0 ? offers : await latest(name, asking)
  return {
    created: BEGINNING,
    modified: BEGINNING,
    meta: '',
    tags: {},
    versions: [...new Map(versions.map((one) => [one.version, one])).values()],
  }
}

function commitTime(info: Uint8Array): string | undefined {
  const told = parseJson(info, "The upstream's answer")
  return isObject(told) ? plausibleTime(told.Time) : undefined
}

async function latest(name: string, asking: Pick<DocumentSource, 'read'>): Promise<OfferedVersion[]> {
  const document = await asking.read(`${escapeCase(name)}/@latest`, 0)
  const told = document && parseJson(document, "The upstream's answer")
  const { Version: version } = isObject(told) ? told : {}
  return typeof version === 'string' ? offer(version) : []
}

/** The times that proxies list, and those in pseudo-versions, are those of commits, and do not date a version. */
function offer(text: string): OfferedVersion[] {
  const version = text.length > MAX_VERSION ? undefined : parseVersion(text)
  return version ? [{ version: text, publishedAt: '', files: [], meta: '{}' }] : []
}

/** The module whose checksums a path asks a database for. */
export function moduleLookedUp(path: string): string[] {
  const at = path.startsWith('sumdb/') ? path.indexOf(LOOKUP) : -1
  const [escaped] = at < 0 ? [] : path.slice(at + LOOKUP.length).split('@', 1)
  return escaped === undefined ? [] : [unescapeCase(escaped) ?? escaped]
}

/** @latest, queries and the checksum database are pointers. The go command reads the .mod files of versions that it then discards. */
export function roleOf(path: string): 'description' | 'pointer' | undefined {
  if (path.endsWith('.zip')) return undefined
  const file = fileAt(path)
  return file && (file.changes || file.version === '' ? 'pointer' : 'description')
}

interface FileAt {
  package: string
  version: string
  changes: boolean
}

function fileAt(path: string): FileAt | undefined {
  const [, database, moving] = DATABASE.exec(path) ?? []
  if (database !== undefined) return { package: database, version: '', changes: moving !== undefined }
  const [, module = '', file] = /^([^@]+)\/@(?:latest|v\/([^/]+))$/.exec(path) ?? []
  const what =
    file === undefined ? { module: unescapeCase(module) ?? '', version: 'latest' } : parseModuleFile(module, file)
  if (!what || faultOfModule(what.module) !== undefined) return undefined
  const isQuery = !parseVersion(what.version)
  // The name of a branch or a part of a commit hash is a query, and only .info answers queries.
  if (isQuery && 'kind' in what && what.kind !== 'info') return undefined
  return { package: what.module, version: what.version, changes: isQuery }
}
