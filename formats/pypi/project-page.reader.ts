/** Turns an upstream's page about a project into a listing, behind the door (protocol/runtime/reading). */

import type { PromisedHashes, UpstreamFile } from '../../protocol/contract/records/files.js'
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { DocumentSource, UpstreamListing } from '../../protocol/format/upstream.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { type FileNote, writeEntry } from './entry.js'
import { metadataPath, provenancePath } from './name.js'
import { type OfferedFile, readOfferedName } from './offered-name.js'
import { isQuarantined } from './status.js'
import { type PageLink, parsePage } from './upstream-page.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'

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

export const readProjectPage = reader({
  module: new URL('./project-page.reader.js', import.meta.url),
  what: "The upstream's page",
  mostBytes: 64 * 1024 * 1024,
  inPlaceBytes: 256 * 1024,
  read: (bytes: Buffer, { name, url }: { name: string; url: string }) => parseProject(name, bytes, { url }),
})

class Release {
  readonly #version: string
  readonly #links: PageLink[] = []
  readonly #files: UpstreamFile[] = []

  constructor(version: string) {
    this.#version = version
  }

  add({ path }: OfferedFile, link: PageLink, urls: Map<string, string>): void {
    const offer = (at: string, url: string, promised: PromisedHashes): void => {
      urls.set(at, url)
      const file: UpstreamFile = {
        path: at,
        offered: true,
        ...(Object.keys(promised).length === 0 ? {} : { promised }),
      }
      this.#files.push(link.uploaded === undefined ? file : { ...file, publishedAt: link.uploaded })
    }
    this.#links.push(link)
    offer(path, link.url.href, link.promised)
    if (link.metadata !== undefined)
      offer(metadataPath(path), metadataUrl(link.url), link.metadata === true ? {} : { sha256: link.metadata })
    if (link.provenance) offer(provenancePath(path), link.provenance.href, {})
  }

  offer(): OfferedVersion {
    const [publishedAt = ''] = this.#links.map(({ uploaded }) => uploaded ?? '').sort()
    const [first] = this.#links
    const isYanked = this.#links.every(({ yanked }) => yanked !== undefined)
    const files = this.#links.map((link): [string, FileNote] => [
      link.file,
      noteOf(link, isYanked ? first?.yanked : undefined),
    ])
    return {
      version: this.#version,
      publishedAt,
      files: this.#files.map((file) => (file.publishedAt === publishedAt ? withoutDate(file) : file)),
      meta: writeEntry({
        files: Object.fromEntries(files),
        ...(isYanked && first?.yanked !== undefined ? { yanked: first.yanked } : {}),
      }),
    }
  }
}

function withoutDate({ publishedAt: _, ...file }: UpstreamFile): UpstreamFile {
  return file
}

/** `ofVersion`: the reason why the whole version is yanked. */
function noteOf(
  { uploaded, requiresPython, size, yanked, unchecked }: PageLink,
  ofVersion: string | undefined,
): FileNote {
  return {
    ...(uploaded === undefined ? {} : { uploaded }),
    ...(requiresPython === undefined ? {} : { requiresPython }),
    ...(size === undefined ? {} : { size }),
    ...(yanked === undefined || yanked === ofVersion ? {} : { yanked }),
    ...(unchecked && { unchecked }),
  }
}

/** The core metadata is at the URL of the file with '.metadata' appended (PEP 658). */
function metadataUrl(url: URL): string {
  const beside = new URL(url)
  beside.pathname += '.metadata'
  return beside.href
}
