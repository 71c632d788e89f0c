/**
 * Reads a hub as an upstream. A revision is looked up by the document about it, and its commit is recorded with its tree and its card. A
 * file is recorded under its hash, so a new commit fetches only the files that have changed. The listing only names branches and tags.
 */
import { z } from 'zod'
import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { FileSource, LookupResult, LookupSource, UpstreamProtocol } from '../../protocol/format/upstream.js'
import { validate } from '../../protocol/http/body.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Memo } from '../../protocol/runtime/memo.js'
import { type JsonObject, parseLongJson } from '../text/json.js'
import { isoTime } from '../text/time.js'
import { aboutOf, CARD, splitCard } from './card.js'
import { type CommitEntry, emptyEntry, encodeEntry, entryOf } from './entry.js'
import { isGated, requireSharing } from './gated.js'
import { apiPath, blobsOf, commitPath, isCommit, isName, isRevision, readPath, spellingIn, splitName } from './name.js'
import { gitId } from './tree-file.js'
import { MOST_VALUES, readTree, requireFewEnough } from './upstream-tree.js'

/** The listing has the full names of refs, which tells them from each other and from the revisions that clients have looked up. */
export const [BRANCHES, GIT_TAGS, CONVERTS] = ['refs/heads/', 'refs/tags/', 'refs/convert/']
const BEGINNING = '1970-01-01T00:00:00.000Z'
/** Counts would never be refreshed, and a hint at Xet would lead clients past Cairn. The other fields follow from the entry. */
const LEFT_OUT = /^(?:downloads|likes|trending|usedStorage|xet)|^(?:id|modelId|sha|lastModified|siblings)$/
/** In characters, for all fields together. The longest are left out first. */
const MOST_INFO = 1024 * 1024
/** The limit of `DocumentSource.read`. */
const MOST_SIDE_BYTES = 256 * 1024

const gitIdShape = z.string().refine(isCommit)
const infoShape = z.looseObject({ sha: gitIdShape, id: z.string().refine(isName).optional() })
const refShape = z.object({ name: z.string(), targetCommit: gitIdShape })
const refsShape = z.array(refShape.nullable().catch(null)).nullish()
const listingShape = z.object({ branches: refsShape, tags: refsShape, converts: refsShape })

export const upstream: UpstreamProtocol = {
  whereToFind: 'the value of HF_ENDPOINT, or else the address of the hub in a browser',
  probe: { entry: { paths: ['api/models?limit=1'], pattern: /^\s*\[/ } },
  // The hub tells only the date of a commit, which its author chooses.
  isUndated: true,
  listing: {
    ask: (name) => (isName(name) ? { path: `${apiPath(name)}/refs`, optional: true } : undefined),
    async parse(_, document) {
      const { branches, tags, converts } = await parsed(document, listingShape, 'list of branches')
      const named = Object.entries({ [BRANCHES]: branches, [GIT_TAGS]: tags, [CONVERTS]: converts }).flatMap(
        ([prefix, refs]) =>
          (refs ?? []).flatMap((ref) =>
            ref && isRevision(prefix + ref.name) ? [[prefix + ref.name, ref.targetCommit]] : [],
          ),
      )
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
  const meta = await unlessTooLarge(`${source.repository.key} ${found.path}`, async () => {
    const contents = spelling.toLowerCase() === name && (await contentsOf(spelling, version, info, source))
    return encodeEntry({ ...emptyEntry(spelling, isoTime(info.lastModified) ?? ''), ...contents })
  })
  return { ...found, meta, bytes: Buffer.from(meta) }
}

const tooLarge = new Memo<string>((sentence) => sentence.length)

/** A commit never shrinks, so its refusal is remembered. Each retry of a client would otherwise cost the upstream hundreds of pages. */
async function unlessTooLarge(commit: string, encode: () => Promise<string>): Promise<string> {
  const sentence = tooLarge.get(commit)
  if (sentence !== undefined) throw new RegistryError('upstream', sentence)
  try {
    return await encode()
  } catch (error) {
    if (!(error instanceof RegistryError && error.kind === 'too_large')) throw error
    tooLarge.set(commit, error.message)
    throw new RegistryError('upstream', error.message, { cause: error })
  }
}

async function contentsOf(
  name: string,
  commit: string,
  all: JsonObject,
  source: LookupSource,
): Promise<Partial<CommitEntry>> {
  // This spares the upstream the pages of a list that would be refused.
  if (Array.isArray(all.siblings)) requireFewEnough(name, all.siblings.length)
  const files = await readTree(name, source.pages(`${apiPath(name)}/tree/${commit}?recursive=true&expand=false`))
  const listed = files.at(CARD)
  const card = listed && listed.size <= MOST_SIDE_BYTES && (await source.read(`${name}/resolve/${commit}/${CARD}`, 0))
  const { readme } = splitCard(card && gitId(card) === listed.oid ? Buffer.from(card).toString() : '')
  return { info: keptOf(all), ...aboutOf(all), readme, files }
}

function keptOf(all: JsonObject): JsonObject {
  const sized = Object.keys(all).flatMap((key) =>
    LEFT_OUT.test(key) ? [] : { key, size: key.length + JSON.stringify(all[key]).length },
  )
  const kept: [string, unknown][] = []
  let room = MOST_INFO
  for (const { key, size } of sized.sort((a, b) => a.size - b.size)) {
    room -= size
    if (room >= 0) kept.push([key, all[key]])
  }
  return Object.fromEntries(kept)
}

function sourceOf(id: string, commit: Manifest): FileSource | undefined {
  const { name, files } = entryOf(commit)
  const file = files.withBlob(id)
  if (!file) return undefined
  const path = `${name}/resolve/${commit.version}/${file.path}`
  return { path, size: file.size, gitId: file.sha256 ? undefined : id }
}

async function parsed<T>(document: Uint8Array, shape: z.ZodType<T>, what: string): Promise<T> {
  return validate(await parseLongJson(document, `The ${what}`, MOST_VALUES), shape, what)
}
