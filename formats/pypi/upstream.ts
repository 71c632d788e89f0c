/**
 * Reads other Python indexes as upstreams. A project's page becomes a listing by version, with the same records as hosted versions have, so
 * that both are rendered by the same code. Files have the same paths as in hosted repositories.
 */
import type { DocumentSource, UpstreamListing, UpstreamProtocol } from '../../protocol/format/upstream.js'
import type { OfferedVersion } from '../../protocol/kinds/listing.js'
import type { PromisedHashes, UpstreamFile } from '../../protocol/records.js'
import { type FileNote, writeEntry } from './entry.js'
import { checkName, encodePath, metadataPath, normalName, provenancePath } from './name.js'
import { type OfferedFile, readOfferedName } from './offered-name.js'
import { isQuarantined } from './status.js'
import { type PageLink, parsePage } from './upstream-page.js'

export const ACCEPT =
  'application/vnd.pypi.simple.v1+json, application/vnd.pypi.simple.v1+html;q=0.5, text/html;q=0.2, */*;q=0.01'
const BEGINNING = '1970-01-01T00:00:00.000Z'

export const upstream: UpstreamProtocol = {
  whereToFind: '“pip install --help” names it as the default of --index-url',
  listing: {
    /** The upstream URL is the value of pip's --index-url. If it has no path, /simple/ is added. */
    ask: (name, { pathname }) =>
      isName(name)
        ? { path: `${pathname === '/' ? 'simple/' : ''}${encodePath(name)}/`, headers: { accept: ACCEPT } }
        : undefined,
    parse: parseProject,
    withdraws: true,
    packageOf: (path) => {
      const [name = '', version, file, more] = path.split('/')
      return version && file && more === undefined && isName(name) ? name : undefined
    },
  },
}

/**
 * Skips files whose names cannot be parsed or belong to another project. A quarantined project offers no files (PEP 792). Throws `invalid`
 * and `upstream`.
 */
export function parseProject(
  name: string,
  document: Uint8Array,
  { url }: Pick<DocumentSource, 'url'>,
): UpstreamListing {
  const { links, status } = parsePage(name, document, new URL(url))
  if (isQuarantined(status))
    return { created: BEGINNING, modified: '', meta: status, tags: {}, versions: [], withdrawn: true }
  const urls = new Map<string, string>()
  const releases = new Map<string, Release>()
  for (const link of links) {
    const file = readOfferedName(name, link.file)
    if (!file || urls.has(file.path)) continue
    const { version } = file
    const release = releases.get(version) ?? new Release(version)
    releases.set(version, release)
    release.add(file, link, urls)
  }
  const versions = [...releases.values()].map((release) => release.offer())
  versions.sort((a, b) => (a.publishedAt < b.publishedAt ? -1 : a.publishedAt > b.publishedAt ? 1 : 0))
  return { created: versions[0]?.publishedAt || BEGINNING, modified: '', meta: status, tags: {}, versions, urls }
}

class Release {
  readonly #version: string
  readonly #links: PageLink[] = []
  readonly #files: UpstreamFile[] = []

  constructor(version: string) {
    this.#version = version
  }

  add({ path, kind }: OfferedFile, link: PageLink, urls: Map<string, string>): void {
    const offer = (at: string, url: string, promised: PromisedHashes): void => {
      urls.set(at, url)
      this.#files.push({ path: at, offered: true, ...(Object.keys(promised).length === 0 ? {} : { promised }) })
    }
    this.#links.push(link)
    offer(path, link.url.href, link.promised)
    if (kind === 'bdist_wheel' && link.metadata !== undefined)
      offer(metadataPath(path), metadataUrl(link.url), link.metadata === true ? {} : { sha256: link.metadata })
    if (link.provenance) offer(provenancePath(path), link.provenance.href, {})
  }

  offer(): OfferedVersion {
    const times = this.#links.map(({ uploaded }) => uploaded ?? '').sort()
    const [first] = this.#links
    const isYanked = this.#links.every(({ yanked }) => yanked !== undefined)
    const files = this.#links.map((link): [string, FileNote] => [link.file, noteOf(link, isYanked)])
    return {
      version: this.#version,
      publishedAt: times[0] ?? '',
      files: this.#files,
      meta: writeEntry({
        files: Object.fromEntries(files),
        ...(isYanked && first?.yanked !== undefined ? { yanked: first.yanked } : {}),
      }),
    }
  }
}

function noteOf({ uploaded, requiresPython, size, yanked }: PageLink, isVersionYanked: boolean): FileNote {
  return {
    ...(uploaded === undefined ? {} : { uploaded }),
    ...(requiresPython === undefined ? {} : { requiresPython }),
    ...(size === undefined ? {} : { size }),
    ...(yanked === undefined || isVersionYanked ? {} : { yanked }),
  }
}

/** The core metadata is at the URL of the file with '.metadata' appended (PEP 658). */
function metadataUrl(url: URL): string {
  const beside = new URL(url)
  beside.pathname += '.metadata'
  return beside.href
}

function isName(name: string): boolean {
  try {
    checkName(name)
    return normalName(name) === name
  } catch {
    return false
  }
}
