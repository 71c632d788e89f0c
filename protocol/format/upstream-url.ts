/** How a decoded path is spelled for an upstream, and how it is read back from an address. */

/**
 * Characters that may stand in a path stay as they are, since upstreams know them so. The exception is `+`, which S3 reads as a space.
 * `folder` ends with a slash. The leading './' keeps a colon from making a scheme.
 */
export function urlBelow(folder: URL, path: string): URL {
  return new URL(`./${encodeURI(path).replace(/[?#+]/g, encodeURIComponent)}`, folder)
}

/** The decoded path of an address below a folder, without its query. undefined: the address lies elsewhere, or cannot be decoded. */
export function pathBelow(folder: URL, url: URL): string | undefined {
  if (url.origin !== folder.origin || !url.pathname.startsWith(folder.pathname)) return undefined
  try {
    return decodeURIComponent(url.pathname.slice(folder.pathname.length))
  } catch {
    return undefined
  }
}
