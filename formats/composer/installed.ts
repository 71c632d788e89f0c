/** Installed packages, by the lists that Composer leaves in `vendor/composer`, and packed ones. */
import type { InstalledFile, InstalledItems, ReportGap } from '../../protocol/format/installed.js'
import { objectInFile, unnamed } from '../text/installed.js'
import { parseJson, stringIn } from '../text/json.js'
import { distOf } from './entry.js'
import { licenceOf } from './facts.js'
import { entriesIn } from './lock.js'
import { recordedVersion } from './path.js'
import { canonicalVersion } from './version.js'

const LIST = /(?:^|\/)composer\/installed\.json$/
const LIST_BYTES = 4 * 1024 * 1024
/** A name that is only provided or replaced has no version of its own. */
const PHP_ENTRY =
  /'([\w.-]{1,200}\/[\w.-]{1,200})' ?=>\s{0,40}(?:array ?\(|\[)\s{0,40}'pretty_version' ?=> ?'([^']{1,200})'/g
/** Composer's cache has the archives of the packages that its lists name more exactly. */
const ZIP_OUTSIDE_CACHE = /\.zip$(?<!files\/[^/]{1,200}\/[^/]{1,200}\/[0-9a-f]{40}\.zip)/

export const installed: readonly InstalledFile[] = [
  { path: LIST, bytes: LIST_BYTES, isWhole: true, read: readInstalled },
  {
    path: /(?:^|\/)composer\/installed\.php$/,
    bytes: LIST_BYTES,
    isWhole: true,
    unlessListedBy: LIST,
    read: readPhpList,
  },
  {
    path: /^(?:[^/]+\/)?composer\.json$/,
    within: ZIP_OUTSIDE_CACHE,
    bytes: 1024 * 1024,
    isWhole: true,
    read: readPacked,
  },
]

/** The list has the same entries as a lock file. */
function* readInstalled(content: Buffer): InstalledItems {
  const document = parseJson(content, 'It', 200_000)
  // Composer 1 writes only the list.
  for (const entry of entriesIn(Array.isArray(document) ? { packages: document } : document)) {
    const version = recordedVersion(canonicalVersion(stringIn(entry.version)) ?? '', distOf(entry))
    yield { package: stringIn(entry.name).toLowerCase(), version, licences: [licenceOf(entry) ?? ''] }
  }
}

/** Applications need only this list when they run, so builds often leave the other one out. It names the application itself, too. */
function* readPhpList(content: Buffer, path: string, report: ReportGap): InstalledItems {
  const text = content.toString('latin1')
  if (!text.includes("'versions'")) yield* unnamed(path, report)
  const root = /'name' ?=> ?'([^']{1,400})'/.exec(text)?.[1]
  for (const [, name = '', version = ''] of text.matchAll(PHP_ENTRY))
    yield name === root ? undefined : { package: name.toLowerCase(), version: canonicalVersion(version) ?? '' }
}

/** Most packages get their version from a tag, so that their archive does not tell it. */
function readPacked(content: Buffer): InstalledItems {
  const manifest = objectInFile(content)
  const name = stringIn(manifest.name).toLowerCase()
  const version = canonicalVersion(stringIn(manifest.version)) ?? ''
  return name.includes('/')
    ? [{ package: name, version, licences: [licenceOf(manifest) ?? ''], isOfArchive: true }]
    : []
}
