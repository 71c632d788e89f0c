/** Finds the README of a version, in its records or in its archive, and the files of the archive to which it links. */
import type { z } from 'zod'
import { contentsShape } from '../../../protocol/rest/shapes/contents.js'
import type { ReadmeText } from '../../markdown.js'
import { apiBelow, type RestReader } from '../../rest.js'
import { address } from '../address.js'
import { ignoreRefusal } from './refusal.js'
import type { PackageVersion } from './version.js'

type Contents = z.output<typeof contentsShape>
type Look = (entry: string) => Promise<Contents | undefined>

/** Larger archives are not read for a README, in bytes. */
const MAX_ARCHIVE = 8 * 1024 * 1024
/** Folders in which the targets of relative links are looked for. */
const MAX_FOLDERS = 10
/** A wheel's core metadata, which is stored next to it, too. */
const BESIDE = /\.whl\.metadata$/
const WITHIN = /(?:^|\/)(?:[^/]+\.dist-info\/METADATA|PKG-INFO)$/
const README = /^readme(?:\.(?:md|markdown|mkd|txt|rst|rdoc|adoc))?$/i
const PLAIN = /\.(?:txt|rst|rdoc|adoc)$/i
/** Manifests that may name a README anywhere in the archive. */
const POINTERS = [
  { manifest: /\.nuspec$/, path: /<readme>\s*([^<\s](?:[^<]{0,498}[^<\s])?)\s*<\/readme>/ },
  { manifest: /^Cargo\.toml$/, path: /^readme ?= ?"([^"]{1,500})"/m },
]
const ARCHIVE = /\.(?:tgz|tar\.gz|crate|gem|nupkg|zip|whl|jar)$/
/** The descriptions in these packages are plain text. */
const SYSTEM_PACKAGE = /\.(?:[ud]?deb|dsc|rpm)$/
const MAX_ARCHIVES = 3
/** A Go module has its whole path as folders. */
const MAX_DEPTH = 12
const NOWHERE = 'http://archive.invalid'

interface ReadArchive {
  look: Look
  pageOf: (entry: string) => string
}

/** Throws `unavailable` at a node that cannot get the files. */
export async function readmeOf(
  rest: RestReader,
  { facts, files, repository, refusal }: PackageVersion,
): Promise<ReadmeText | undefined> {
  const open = ({ path }: { path: string }): ReadArchive => ({
    look: (entry) =>
      rest.find(apiBelow`/repositories/${repository}/contents/${path}`, contentsShape, { entry, limit: '1000' }),
    pageOf: (entry) => address.contents(repository, path, entry),
  })
  // The files of a refused version cannot be read.
  const readable = refusal ? [] : files.filter(({ held }) => held)
  const beside = readable.find(({ path }) => BESIDE.test(path))
  if (beside) return descriptionIn((await open(beside).look(''))?.text ?? '')
  const archives = readable.filter(({ path, size }) => ARCHIVE.test(path) && (size ?? 0) <= MAX_ARCHIVE).map(open)
  if (facts.readme) {
    const isMarkdown = !files.some(({ path }) => SYSTEM_PACKAGE.test(path))
    return { text: facts.readme, isMarkdown, pagesFor: (relative) => pagesAtTop(archives[0], relative) }
  }
  for (const archive of archives.slice(0, MAX_ARCHIVES)) {
    const found = await readmeIn(archive)
    if (found) return found
  }
  return undefined
}

async function readmeIn({ look, pageOf }: ReadArchive): Promise<ReadmeText | undefined> {
  const { readme } = await findReadme(look)
  const text = readme && (await look(readme))?.text
  if (!text) return undefined
  if (WITHIN.test(readme)) return descriptionIn(text)
  const folder = readme.slice(0, readme.lastIndexOf('/') + 1)
  return {
    text,
    isMarkdown: !PLAIN.test(readme),
    wholePage: pageOf(readme),
    pagesFor: (relative) => pagesIn(forgiving(look), folder, relative, pageOf),
  }
}

async function pagesAtTop(archive: ReadArchive | undefined, relative: readonly string[]): Promise<Map<string, string>> {
  if (!archive) return new Map()
  const look = forgiving(archive.look)
  return pagesIn(look, (await findReadme(look)).top, relative, archive.pageOf)
}

/** A README is shown without links if the archive cannot be read. */
function forgiving(look: Look): Look {
  return (entry) => look(entry).catch(ignoreRefusal)
}

/**
 * Most archives have everything in one folder, and a gem has its files in another archive. `top`: the first folder with files of the
 * package.
 */
async function findReadme(look: Look): Promise<{ readme: string | undefined; top: string }> {
  let folder = ''
  let top: string | undefined
  for (let depth = 0; depth < MAX_DEPTH; depth++) {
    const items = (await look(folder))?.items ?? []
    const files = items.filter(({ kind }) => kind === 'file')
    const folders = items.filter(({ kind }) => kind === 'folder')
    const isGem = depth === 0 && items.some(({ name }) => /^(?:metadata\b|checksums\.yaml)/.test(name))
    const data = isGem ? folders.find(({ name }) => name === 'data/') : undefined
    if (!data && files.length > 0) top ??= folder
    const readme = (await namedReadme(look, folder, files)) ?? usualReadme(files)
    if (readme) return { readme, top: top ?? folder }
    const notes = folders.find(({ name }) => name.endsWith('.dist-info/') || name === 'META-INF/')
    const inner = data ?? notes ?? (files.length === 0 && folders.length === 1 ? folders[0] : undefined)
    if (!inner) break
    folder = inner.path
  }
  return { readme: undefined, top: top ?? folder }
}

/** Markdown comes before plain text. */
function usualReadme(files: Contents['items']): string | undefined {
  const all = files.filter(({ name }) => README.test(name))
  return (all.find(({ name }) => !PLAIN.test(name)) ?? all[0] ?? files.find(({ path }) => WITHIN.test(path)))?.path
}

async function namedReadme(look: Look, folder: string, files: Contents['items']): Promise<string | undefined> {
  for (const { manifest, path } of POINTERS) {
    const file = files.find(({ name }) => manifest.test(name))
    const [, named] = path.exec((file && (await look(file.path))?.text) ?? '') ?? []
    const entry = named && pathOf(named.replaceAll('\\', '/'))
    if (entry && (await look(folder + entry))?.text) return folder + entry
  }
  return undefined
}

/** Pages of the files and folders that the archive has. An address that begins with a slash starts at the top folder. */
async function pagesIn(
  look: Look,
  folder: string,
  relative: readonly string[],
  pageOf: (entry: string) => string,
): Promise<Map<string, string>> {
  const folders = new Map<string, Promise<Contents | undefined>>()
  const found = new Map<string, string>()
  for (const one of relative) {
    const path = pathOf(one)
    if (path === undefined) continue
    const entry = folder + path
    const parent = entry.slice(0, entry.replace(/\/$/, '').lastIndexOf('/') + 1)
    if (!folders.has(parent) && folders.size === MAX_FOLDERS) continue
    const listed = folders.get(parent) ?? look(parent)
    folders.set(parent, listed)
    const item = (await listed)?.items.find((item) => item.path === entry || item.path === `${entry}/`)
    if (item && item.kind !== 'link') found.set(one, pageOf(item.path))
  }
  return found
}

/** Below the folder of the README. undefined: the address leads elsewhere. */
function pathOf(relative: string): string | undefined {
  if (!URL.canParse(relative, NOWHERE)) return undefined
  const { origin, pathname } = new URL(relative, NOWHERE)
  if (origin !== NOWHERE || pathname === '/') return undefined
  try {
    return decodeURIComponent(pathname.slice(1))
  } catch {
    return undefined
  }
}

/** The README that Python's build tools write into core metadata: mail headers, followed by the text. undefined: there is none. */
function descriptionIn(metadata: string): ReadmeText | undefined {
  const text = metadata.replace(/\r\n?/g, '\n')
  const blank = text.indexOf('\n\n')
  const head = blank < 0 ? text : text.slice(0, blank)
  const [, folded = ''] = /^Description:[ \t]*(.*(?:\n[ \t].*)*)/im.exec(head) ?? []
  // Older tools put the text into a header, and begin its lines with spaces, or with spaces and a bar.
  const description =
    (blank < 0 ? '' : text.slice(blank + 2)).trim() || folded.replace(/\n(?: {7}\||[ \t]{1,8})/g, '\n')
  if (description === '' || description === 'UNKNOWN') return undefined
  return { text: description, isMarkdown: /^Description-Content-Type:[ \t]*text\/markdown\b/im.test(head) }
}
