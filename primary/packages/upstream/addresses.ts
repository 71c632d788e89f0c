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
  if (entry !== undefined && url.pathname.endsWith(`/${entry}`)) url.pathname = url.pathname.slice(0, -entry.length)
  if (!url.pathname.endsWith('/')) url.pathname += '/'
  return url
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
