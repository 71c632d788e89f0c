/** Where an upstream has its files: at their paths below its address, unless a document of the upstream named another URL. */
import type { Format } from '../../../protocol/format/format.js'
import { urlBelow } from '../../../protocol/format/upstream-url.js'
import type { UpstreamDocument } from './documents.js'

/**
 * The folder that an upstream's address names, with a slash at the end, so that relative paths are resolved below it. `entry`: a document
 * that may stand at the end of the address.
 */
export function folderOf(address: string, entry?: string): URL {
  const url = new URL(address)
  if (namesDocument(url, entry)) return new URL('.', url)
  if (!url.pathname.endsWith('/')) url.pathname += '/'
  return url
}

/** The URL to request in place of `url`. An address that names a document stands for the format's `entry`, with its own name and query. */
export function requestedUrl(url: URL, address: string | undefined, entry: string | undefined): URL {
  const named = entry !== undefined && address !== undefined && new URL(address)
  return named && namesDocument(named, entry) && url.href === new URL(entry, named).href ? named : url
}

function namesDocument({ pathname }: URL, entry: string | undefined): boolean {
  return entry !== undefined && pathname.endsWith(entry.slice(entry.lastIndexOf('.')))
}

/** The folder with everything that a format reads. Some formats have one of their own, which the administrator may leave out. */
export function baseAddress(address: string, { root, upstream }: Pick<Format, 'root' | 'upstream'>): URL {
  const url = folderOf(address, upstream?.entry)
  const folder = upstream?.root ?? root
  if (folder !== undefined && !url.pathname.includes(`/${folder}/`)) url.pathname += `${folder}/`
  return url
}

/** `document`: the document of the package, which may name another URL for the file. */
export function fileUrl(base: URL, path: string, document?: Pick<UpstreamDocument, 'urls'>): URL {
  const named = document?.urls[path]
  return named !== undefined && URL.canParse(named, base.href) ? new URL(named, base) : urlBelow(base, path)
}

/** From the URLs that a document names, by path, those that do not follow from the path. */
export function urlsElsewhere(urls: ReadonlyMap<string, string> | undefined, base: URL): Record<string, string> {
  const found = [...(urls ?? [])].filter(
    ([path, url]) => URL.canParse(url, base.href) && new URL(url, base).href !== fileUrl(base, path).href,
  )
  return Object.fromEntries(found)
}
