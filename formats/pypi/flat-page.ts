/**
 * Upstreams that list the files of all projects on one page, as for pip's --find-links. The page is at the upstream's own address, and is
 * read only for a project that has no page of its own. The root of a real index lists all its projects, so it is never read.
 */
import type { DocumentRequest, DocumentSource } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readFlatPage } from './flat-page.reader.js'

const DEFAULT_SECONDS = 60

/** Whether the path of an upstream's address names a document. Cairn has put a slash at its end. */
export function namesPage(pathname: string): boolean {
  return /\.html?\/$/i.test(pathname)
}

/** The request for the page, if it may have files of the project. A summary of the page is shared by all projects. */
export async function flatPageWith(
  name: string,
  { base, read }: Pick<DocumentSource, 'base' | 'read'>,
  maxAgeSeconds = DEFAULT_SECONDS,
): Promise<DocumentRequest | undefined> {
  const { pathname } = new URL(base)
  if (/simple\/$/.test(pathname)) return undefined
  const isPage = namesPage(pathname)
  const path = isPage ? base.slice(0, -1) : base
  const summarize = async (page: Uint8Array) => Buffer.from(await readFlatPage(page, path, { client: 'upstreams' }))
  const files = await read(path, maxAgeSeconds, summarize).catch((error: unknown) => {
    // An index may answer anything at its root. An outage still counts, or another upstream's project could take the name.
    if (isPage || !(error instanceof RegistryError) || error.kind === 'unavailable') throw error
  })
  return files && Buffer.from(files).includes(`\n${name}-`) ? { path, headers: { accept: 'text/html' } } : undefined
}
