/**
 * Upstreams that list the files of all projects on one page, as for pip's --find-links. The page is at the upstream's own address, and is
 * read only for a project that has no page of its own. The root of a real index lists all its projects, so it is never read.
 */
import type { DocumentRequest, DocumentSource } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readFlatPage } from './flat-page.reader.js'

type PageSource = Pick<DocumentSource, 'base' | 'read'>

const DEFAULT_SECONDS = 60

/** Whether the path of an upstream's address names a document. Cairn has put a slash at its end. */
export function namesPage(pathname: string): boolean {
  return /\.html?\/$/i.test(pathname)
}

/** The request for the page, if it may have files of the project. */
export async function flatPageWith(
  name: string,
  source: PageSource,
  maxAgeSeconds?: number,
): Promise<DocumentRequest | undefined> {
  const { path, files } = await flatPage(source, maxAgeSeconds)
  return files.includes(`\n${name}-`) ? { path, headers: { accept: 'text/html' } } : undefined
}

/** The project of the first file whose version begins with a digit. */
export async function firstOnFlatPage(source: PageSource): Promise<string | undefined> {
  const { files } = await flatPage(source)
  return /\n([a-z0-9-]{1,100}?)-\d/.exec(files.toString())?.[1]
}

/** `files`: the summary of the page, which all projects share. It is empty if there is no such page. */
async function flatPage(
  { base, read }: PageSource,
  maxAgeSeconds = DEFAULT_SECONDS,
): Promise<{ path: string; files: Buffer }> {
  const { pathname } = new URL(base)
  const isPage = namesPage(pathname)
  const path = isPage ? base.slice(0, -1) : base
  if (/simple\/$/.test(pathname)) return { path, files: Buffer.of() }
  const summarize = async (page: Uint8Array) => Buffer.from(await readFlatPage(page, path, { client: 'upstreams' }))
  const files = await read(path, maxAgeSeconds, summarize).catch((error: unknown) => {
    // An index may answer anything at its root. An outage still counts, or another upstream's project could take the name.
    if (isPage || !(error instanceof RegistryError) || error.kind === 'unavailable') throw error
  })
  return { path, files: Buffer.from(files ?? []) }
}
