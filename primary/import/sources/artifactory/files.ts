/**
 * Lists the files of an Artifactory repository. AQL is asked for the page after the last file, so that deletions shift nothing. The free
 * editions refuse sorted queries, and anonymous clients all of them; there the folders are walked, with one request for each file.
 */
import { z } from 'zod'
import { encodePath } from '../../../../formats/generic/record.js'
import { eachOf } from '../../../../formats/text/inventory.js'
import { RegistryError } from '../../../../protocol/errors.js'
import type { PromisedHashes } from '../../../../protocol/records/files.js'
import { matches } from '../../../../protocol/runtime/glob.js'
import type { SourceHttp } from '../../source-http.js'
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
const results = z.object({ results: z.array(row) })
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
  const find = (criteria: object[], rest: string) =>
    http.get(`${root}api/search/aql`, {
      body: `items.find(${JSON.stringify({ $and: [...wanted, ...criteria] })})${rest}`,
      headers: { 'content-type': 'text/plain' },
    })
  for (let last: Row | undefined; ; ) {
    const after = last ? [beyond(last, '$gt', '$gt')] : []
    const reply = await find(after, `.include(${FIELDS}).sort({"$asc":["path","name"]}).limit(${PAGE})`)
    if (!last && reply.status >= 400) return yield* walk(http, `${root}api/storage/${encodeURIComponent(repo)}`, names)
    const page = (await bodyOf(reply, results)).results
    const end = page.at(-1)
    if (!end) return
    if (last && pathOf(end) === pathOf(last))
      throw new RegistryError('upstream', `The pages of the files of ${repo} do not end`)
    // AQL neither sorts nor limits a query that includes properties.
    const described = await find([...after, beyond(end, '$lt', '$lte')], '.include("repo","path","name","property.*")')
    const properties = new Map((await bodyOf(described, results)).results.map((one) => [pathOf(one), one.properties]))
    for (const one of page) yield fileIn(one, properties.get(pathOf(one)) ?? [])
    last = end
  }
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
