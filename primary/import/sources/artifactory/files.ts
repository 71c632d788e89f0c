/**
 * Lists the files of an Artifactory repository. AQL is asked for the page after the last file, so that deletions shift nothing. The free
 * editions refuse sorted queries, and are asked for ranges of paths instead. Anonymous clients may not use AQL at all; for them the folders
 * are walked, with two requests for each file.
 */
import { z } from 'zod'
import { eachOf } from '../../../../formats/text/inventory.js'
import type { PromisedHashes } from '../../../../protocol/contract/records/files.js'
import { encodePath } from '../../../../protocol/http/path.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { matches } from '../../../../protocol/runtime/glob.js'
import type { SourceHttp, SourceReply } from '../../source-http.js'
import { ask, askIfOffered, bodyOf, listOf, maybe, text } from '../product/api.js'

export interface ArtifactoryFile {
  path: string
  size: number | undefined
  digests: PromisedHashes
  created: string | undefined
  modified: string | undefined
  properties: Map<string, string[]>
}

/** A walk ignores `since`. */
interface FileFilter {
  since?: string | undefined
  /** A glob for file names. */
  names?: string
}

const PAGE = 1000
const FIELDS = '"repo","path","name","size","created","modified","actual_md5","actual_sha1","sha256"'
const UNSORTED = `.include(${FIELDS}).limit(${PAGE})`
const SORTED = `.include(${FIELDS}).sort({"$asc":["path","name"]}).limit(${PAGE})`
const size = maybe(z.coerce.number())
const row = z.object({
  path: z.string(),
  name: z.string(),
  size,
  created: text,
  modified: text,
  actual_md5: text,
  actual_sha1: text,
  sha256: text,
  properties: listOf(z.object({ key: z.string(), value: text })),
})
/** A notification says that the server has cut the results off at a limit of its own. */
const results = z.object({ results: z.array(row), range: maybe(z.object({ notification: text })) })
const folderInfo = z.object({
  children: listOf(z.object({ uri: z.string().regex(/^\/(?!\.{0,2}$)/), folder: z.boolean() })),
})
const fileInfo = z.object({
  size,
  created: text,
  lastModified: text,
  checksums: maybe(z.object({ md5: text, sha1: text, sha256: text })),
})
const propertyList = z.object({ properties: maybe(z.record(z.string(), z.array(z.string()))) })

type Row = z.output<typeof row>

/** The files behind one file, up to and including another, in the order of Artifactory's database. */
interface PathRange {
  after?: Row | undefined
  upTo?: Row | undefined
}

type RangeQuery = (range: PathRange, rest: string) => Promise<SourceReply>

export async function* filesOf(
  http: SourceHttp,
  root: string,
  repo: string,
  filter: FileFilter,
): AsyncIterable<ArtifactoryFile> {
  const { since, names = '*' } = filter
  const wanted: object[] = [{ repo }, { type: 'file' }]
  if (since !== undefined) wanted.push({ updated: { $gt: since } })
  if (names !== '*') wanted.push({ name: { $match: names } })
  const find: RangeQuery = ({ after, upTo }, rest) => {
    const bounds = [after && beyond(after, '$gt', '$gt'), upTo && beyond(upTo, '$lt', '$lte')].filter(Boolean)
    return http.get(`${root}api/search/aql`, {
      body: `items.find(${JSON.stringify({ $and: [...wanted, ...bounds] })})${rest}`,
      headers: { 'content-type': 'text/plain' },
    })
  }
  const sorted = await find({}, SORTED)
  if (sorted.status < 400) return yield* inPages(find, sorted)
  const unsorted = await find({}, UNSORTED)
  if (unsorted.status < 400) return yield* inRanges(find, unsorted)
  yield* walk(http, `${root}api/storage/${encodeURIComponent(repo)}`, names)
}

async function* inPages(find: RangeQuery, first: SourceReply): AsyncIterable<ArtifactoryFile> {
  for (let after: Row | undefined; ;) {
    const page = (await bodyOf(after ? await find({ after }, SORTED) : first, results)).results
    const upTo = page.at(-1)
    if (!upTo) return
    if (after && pathOf(upTo) === pathOf(after)) throw endless()
    const properties = await propertiesIn(find, { after, upTo })
    for (const one of page) yield fileIn(one, properties.get(pathOf(one)) ?? [])
    after = upTo
  }
}

/** Splits each range that does not fit into one reply at one of its files. Offsets would skip files, because the order is not defined. */
async function* inRanges(find: RangeQuery, first: SourceReply): AsyncIterable<ArtifactoryFile> {
  const ranges: PathRange[] = [{}]
  const bounds = new Set<string>()
  for (let range = ranges.pop(); range; range = ranges.pop()) {
    const reply = await bodyOf(bounds.size > 0 ? await find(range, UNSORTED) : first, results)
    const page = reply.results
    if (page.length === 0) continue
    const properties = page.length < PAGE && !reply.range?.notification ? await propertiesIn(find, range) : undefined
    // The query for properties has no limit, so it shows whether the page is complete.
    if (properties && properties.size <= page.length) {
      for (const one of page) yield fileIn(one, properties.get(pathOf(one)) ?? [])
      continue
    }
    const inner = page.filter((one) => !bounds.has(pathOf(one))).sort((a, b) => (pathOf(a) < pathOf(b) ? -1 : 1))
    const middle = inner[inner.length >> 1]
    if (!middle) throw endless()
    bounds.add(pathOf(middle))
    ranges.push({ ...range, after: middle }, { ...range, upTo: middle })
  }
}

/** AQL neither sorts nor limits a query that includes properties, so they take a query of their own. */
async function propertiesIn(find: RangeQuery, range: PathRange): Promise<Map<string, Row['properties']>> {
  const described = await bodyOf(await find(range, '.include("repo","path","name","property.*")'), results)
  return new Map(described.results.map((one) => [pathOf(one), one.properties]))
}

function endless(): RegistryError {
  return new RegistryError('upstream', "The pages of Artifactory's list of files do not end")
}

function beyond({ path, name }: Row, byPath: '$gt' | '$lt', byName: '$gt' | '$lte'): object {
  return { $or: [{ path: { [byPath]: path } }, { $and: [{ path }, { name: { [byName]: name } }] }] }
}

function pathOf({ path, name }: Row): string {
  return path === '.' ? name : `${path}/${name}`
}

function fileIn(one: Row, pairs: Row['properties']): ArtifactoryFile {
  const { size, created, modified, actual_md5: md5 = '', actual_sha1: sha1 = '', sha256 = '' } = one
  const properties = new Map<string, string[]>()
  for (const { key, value = '' } of pairs) properties.set(key, [...(properties.get(key) ?? []), value])
  return { path: pathOf(one), size, digests: { md5, sha1, sha256 }, created, modified, properties }
}

function walk(http: SourceHttp, storage: string, names: string): AsyncIterable<ArtifactoryFile> {
  return eachOf(http, pathsBelow(http, storage, '', names), async (path) => {
    const address = storage + encodePath(path)
    const { size, created, lastModified: modified, checksums } = await ask(http, address, fileInfo)
    const { properties = {} } = (await askIfOffered(http, `${address}?properties`, propertyList)) ?? {}
    const { md5 = '', sha1 = '', sha256 = '' } = checksums ?? {}
    return [
      {
        path: path.slice(1),
        size,
        digests: { md5, sha1, sha256 },
        created,
        modified,
        properties: new Map(Object.entries(properties)),
      },
    ]
  })
}

/** With a leading slash. */
async function* pathsBelow(http: SourceHttp, storage: string, folder: string, names: string): AsyncIterable<string> {
  for (const child of (await ask(http, storage + encodePath(folder), folderInfo)).children) {
    if (child.folder) yield* pathsBelow(http, storage, folder + child.uri, names)
    else if (matches(names, child.uri.slice(1))) yield folder + child.uri
  }
}
