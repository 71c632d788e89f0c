/** The documents about one revision of a model, and about its history. */

import { empty, json, type Reply } from '../../protocol/http/reply.js'
import { siteUrl } from '../../protocol/http/request.js'
import { ignoreOutage } from '../../protocol/registry/kinds/checks.js'
import { asIncomplete } from '../../protocol/registry/serving/upstream-questions.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { longJson } from '../text/long-json.js'
import { MOST_PLAIN_FILES } from './commit-files.js'
import { EMPTY_COMMIT } from './empty-branches.js'
import { type CommitEntry, decodeEntry } from './entry.js'
import { isTrue, type ModelCall, nameIn, splitName } from './name.js'
import { type ModelCommit, requireCommit } from './revision.js'
import { gitIdOf, lfsPointer, type TreeFile } from './tree-file.js'
import { upstreamHistory } from './upstream-questions.js'

/** In characters. */
const CHUNK = 64 * 1024

/** A long list of files has their sizes and hashes only on demand, as at the hub. */
export async function getInfo(call: ModelCall<{ revision?: string }>): Promise<Reply> {
  const commit = await requireCommit(call, call.params.revision)
  const { files } = commit.entry
  if (files.size <= MOST_PLAIN_FILES)
    return longJson({ ...summaryOf(commit), siblings: Array.from(files, siblingOf) }, commit.headers)
  const hasDetails = isTrue(new URLSearchParams(call.request.query).get('blobs'))
  async function* body(): AsyncGenerator<Uint8Array, void, undefined> {
    let [text, separator] = [`${JSON.stringify(summaryOf(commit)).slice(0, -1)},"siblings":[`, '']
    for (const file of files) {
      text += separator + JSON.stringify(hasDetails ? siblingOf(file) : { rfilename: file.path })
      separator = ','
      if (text.length < CHUNK) continue
      yield Buffer.from(text)
      text = ''
      if (pace.isDue) await pace.rest()
    }
    yield Buffer.from(`${text}]}`)
  }
  return { status: 200, headers: { 'content-type': 'application/json', ...commit.headers }, body: body() }
}

/** Clients print this address after an upload, and read the model's name from it. It leads a browser to the commit's page. */
export async function showCommit(call: ModelCall<{ revision: string }>): Promise<Reply> {
  const { request, repository, params } = call
  if (!request.headers.get('accept')?.includes('text/html')) return getInfo(call)
  const page = `/browse/${repository.key}/package/${nameIn(params)}?version=${encodeURIComponent(params.revision)}`
  return empty(302, { location: siteUrl(request) + page, 'cache-control': 'no-store' })
}

export function summaryOf({ id: sha, entry }: Pick<ModelCommit, 'id' | 'entry'>): object {
  const { id } = splitName(entry.name)
  const [author] = id.split('/')
  return { id, modelId: id, author, sha, lastModified: entry.date || undefined, gated: false, tags: [], ...entry.info }
}

function siblingOf(file: TreeFile): object {
  const { path, size, sha256 } = file
  const lfs = sha256 && { sha256, size, pointerSize: lfsPointer(sha256, size).length }
  return { rfilename: path, size, blobId: gitIdOf(file), lfs }
}

/** The history ends before a commit that is removed or refused. Only its upstream knows the parents of a mirrored commit. */
export async function listCommits(call: ModelCall<{ revision: string }>): Promise<Reply> {
  const head = await requireCommit(call, call.params.revision)
  if (!head.entry.log) {
    const own = json(await historyOf(call, head), 200, head.headers)
    if (head.id === EMPTY_COMMIT) return own
    return (await upstreamHistory(call, head, head.headers).catch(ignoreOutage)) ?? asIncomplete(own)
  }
  // Reading all commits costs as much as their lists of files, so the result is kept until the model changes.
  const reply = await call.index(head.name, `commits ${head.id}`, async () => ({
    contentType: 'application/json',
    body: JSON.stringify(await historyOf(call, head)),
    modified: head.entry.date,
  }))
  return { ...reply, headers: { ...reply.headers, ...head.headers } }
}

async function historyOf({ repository }: ModelCall<unknown>, head: ModelCommit): Promise<object[]> {
  const known = new Map<string, { date: string; log: CommitEntry['log'] }>()
  const only = head.entry.log ? undefined : await repository.version(head.name, head.id)
  for await (const { version, meta, publishedAt } of only ? [only] : repository.versions(head.name)) {
    if (pace.isDue) await pace.rest()
    known.set(version, { date: publishedAt, log: decodeEntry(meta).log })
  }
  const history: object[] = []
  for (let id = head.id, commit = known.get(id); commit; commit = known.get(id)) {
    const { title = '', message = '', author, parent = '' } = commit.log ?? {}
    history.push({ id, title, message, date: commit.date, authors: author ? [{ user: author }] : [] })
    known.delete(id)
    id = parent
  }
  return history
}
