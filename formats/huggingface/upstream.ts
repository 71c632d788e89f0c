/**
 * Reads a hub as an upstream. A revision is looked up by the document about it, and its commit is recorded with its tree and its card. A
 * file is recorded under its hash, so a new commit fetches only the files that have changed. The listing only names branches and tags.
 */
import { z } from 'zod'
import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { FileSource, LookupResult, LookupSource, UpstreamProtocol } from '../../protocol/format/upstream.js'
import { validate } from '../../protocol/http/body.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { type JsonObject, parseLongJson } from '../text/json.js'
import { isoTime } from '../text/time.js'
import { aboutOf, CARD, splitCard } from './card.js'
import { blobId, type CommitEntry, encodeEntry, entryOf, fileAt, gitId, MOST_FILES, type TreeFile } from './entry.js'
import { isGated, notGranted, requireSharing } from './gated.js'
import {
  apiPath,
  blobsOf,
  commitPath,
  isCommit,
  isFilePath,
  isName,
  isRevision,
  readPath,
  spellingIn,
  splitName,
} from './name.js'

/** The listing has Git's tags under this prefix, to tell them from branches. */
export const GIT_TAGS = 'refs/tags/'
const BEGINNING = '1970-01-01T00:00:00.000Z'
const MOST_VALUES = 1_000_000
/** Counts of downloads and the like are left out, since they would never be refreshed. */
const KEPT_FIELDS =
  'gated private createdAt tags pipeline_tag library_name cardData config transformersInfo safetensors gguf'
const MOST_FIELD_BYTES = 64 * 1024
/** The limit of `DocumentSource.read`. */
const MOST_SIDE_BYTES = 256 * 1024

const gitIdShape = z.string().refine(isCommit)
const infoShape = z.looseObject({ sha: gitIdShape, id: z.string().refine(isName).optional() })
const refsShape = z.array(z.object({ name: z.string(), targetCommit: gitIdShape })).default([])
const listingShape = z.object({ branches: refsShape, tags: refsShape })
const treeShape = z.array(
  z.discriminatedUnion('type', [
    z.object({ type: z.literal('directory') }),
    z.object({
      type: z.literal('file'),
      path: z.string().refine(isFilePath),
      size: z.int().nonnegative(),
      oid: gitIdShape,
      lfs: z.object({ oid: z.string().regex(/^(?:[0-9a-f]{64}|\*+)$/) }).nullish(),
    }),
  ]),
)

export const upstream: UpstreamProtocol = {
  whereToFind: 'the value of HF_ENDPOINT, or else the address of the hub in a browser',
  probe: { entry: { paths: ['api/models?limit=1'], pattern: /^\s*\[/ } },
  // The hub tells only the date of a commit, which its author chooses.
  isUndated: true,
  listing: {
    ask: (name) => (isName(name) ? { path: `${apiPath(name)}/refs`, optional: true } : undefined),
    async parse(_, document) {
      const { branches, tags } = await parsed(document, listingShape, 'list of branches')
      const refs = [...branches, ...tags.map((tag) => ({ ...tag, name: GIT_TAGS + tag.name }))]
      const named = refs.filter(({ name }) => isRevision(name)).map((ref) => [ref.name, ref.targetCommit])
      return { created: BEGINNING, modified: BEGINNING, meta: '', tags: Object.fromEntries(named), versions: [] }
    },
    packageOf: (path) => readPath(path)?.name,
  },
  lookup: {
    ask(name, reference, tagged) {
      const [revision = '', spelling = tagged && entryOf(tagged).name] = reference.split(':')
      const path = apiPath(spelling?.toLowerCase() === name ? spelling : name)
      return isName(name) && isRevision(revision) ? [{ path: `${path}/revision/${encodeURIComponent(revision)}` }] : []
    },
    parse: ({ name, reference }, document, source) => lookUp(name, reference.split(':')[0] ?? '', document, source),
    referenceOf(path) {
      const found = readPath(path)
      return found && !found.isBlob ? { name: found.name, reference: found.id } : undefined
    },
    fileOf(path) {
      const { name = '', id = '', isBlob } = readPath(path) ?? {}
      return isBlob ? { package: blobsOf(name), version: id, promised: isCommit(id) ? {} : { sha256: id } } : undefined
    },
    sourceOf,
  },
}

/** A reference whose lookup records the revision, for upstreams that know a name only with its capital letters. No revision has a colon. */
export function spelledReference(spelling: string, revision: string): string {
  return `${revision}:${spelling}`
}

async function lookUp(
  name: string,
  revision: string,
  document: Uint8Array,
  source: LookupSource,
): Promise<LookupResult> {
  const info = await parsed(document, infoShape, 'document about the model')
  const { sha: version, id } = info
  if (isCommit(revision) && revision !== version)
    throw new RegistryError('upstream', `The upstream sent the commit ${version} instead of ${revision}`)
  const spelling = id === undefined ? name : spellingIn({ kind: splitName(name).kind, id })
  if (isGated(info)) requireSharing(source.repository, name)
  const found = { version, path: commitPath(name, version), ...(revision !== version && { tag: revision }) }
  if (await source.isRecorded(found.path)) return found
  const contents = spelling.toLowerCase() === name && (await contentsOf(spelling, version, info, source))
  const meta = encodeEntry({ name: spelling, date: isoTime(info.lastModified) ?? '', info: {}, files: [], ...contents })
  return { ...found, meta, bytes: Buffer.from(meta) }
}

async function contentsOf(
  name: string,
  commit: string,
  all: JsonObject,
  source: LookupSource,
): Promise<Partial<CommitEntry>> {
  const files: TreeFile[] = []
  for await (const page of source.pages(`${apiPath(name)}/tree/${commit}?recursive=true&expand=false`)) {
    for (const item of await parsed(page, treeShape, 'list of files'))
      if (item.type === 'file')
        files.push({ path: item.path, size: item.size, oid: item.oid, ...(item.lfs && { sha256: item.lfs.oid }) })
    if (files.length > MOST_FILES) throw new RegistryError('upstream', pastLimit(name, MOST_FILES, 'files').message)
  }
  // The hub masks the hashes for accounts without access.
  if (files.some(({ sha256 }) => sha256?.startsWith('*'))) throw notGranted(name)
  const fields = KEPT_FIELDS.split(' ').filter((key) => JSON.stringify(all[key] ?? null).length <= MOST_FIELD_BYTES)
  const info = Object.fromEntries(fields.map((key) => [key, all[key]]))
  const listed = fileAt({ files }, CARD)
  const card = listed && listed.size <= MOST_SIDE_BYTES && (await source.read(`${name}/resolve/${commit}/${CARD}`, 0))
  const { readme } = splitCard(card && gitId(card) === listed.oid ? Buffer.from(card).toString() : '')
  return { info, ...aboutOf(all), readme, files }
}

function sourceOf(id: string, commit: Manifest): FileSource | undefined {
  const { name, files } = entryOf(commit)
  const file = files.find((one) => blobId(one) === id)
  if (!file) return undefined
  const path = `${name}/resolve/${commit.version}/${file.path}`
  return { path, size: file.size, gitId: file.sha256 ? undefined : id }
}

async function parsed<T>(document: Uint8Array, shape: z.ZodType<T>, what: string): Promise<T> {
  return validate(await parseLongJson(document, `The ${what}`, MOST_VALUES), shape, what)
}
