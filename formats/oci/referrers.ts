/** GET /{name}/referrers/{digest}: an index of the manifests that have this digest as their subject. It may be empty. */

import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { checkDigest } from './digest.js'
import { readEntry } from './entry.js'
import { VERSION_HEADER } from './failure.js'
import { INDEX } from './manifest.js'
import { checkName } from './name.js'
import { nextPageLink, parsePageQuery } from './page.js'
import { parseReferrers, type Referrer, referrerIndex } from './referrer.js'
import { referrersReference } from './upstream.js'
import { repositoryUrlOf } from './view.js'

const PAGE = 1000
/** In bytes. The reply is a manifest, and clients accept manifests of up to 4 MiB. */
const PAGE_BYTES = 3 * 1024 * 1024

export async function listReferrers(call: RouteCall<{ name: string; digest: string }>): Promise<Reply> {
  const { repository, request, params } = call
  const name = checkName(params.name)
  const subject = checkDigest(params.digest)
  const query = new URLSearchParams(request.query)
  const asked = parsePageQuery(query, PAGE)
  const type = query.get('artifactType') ?? undefined
  const { prefix } = repositoryUrlOf(call)
  const reference = referrersReference(subject)
  const filter = type === undefined ? undefined : { artifactType: type }
  const render = async () => {
    const { all, modified } = await loadReferrers(repository, name, subject)
    const { entries, next } = await page(all, type, asked)
    const path = `${prefix}/${name}/referrers/${subject}`
    const link = next ? { link: nextPageLink(path, asked, entries.at(-1)?.digest ?? '', filter) } : {}
    return {
      contentType: INDEX,
      body: referrerIndex(entries),
      modified,
      headers: { ...VERSION_HEADER, ...link, ...(filter ? { 'oci-filters-applied': 'artifactType' } : {}) },
    }
  }
  return call.index(name, `referrers ${prefix} ${subject} ${asked.n} ${asked.last} ${type ?? ''}`, render, reference)
}

interface Known {
  all: Iterable<Referrer> | AsyncIterable<Referrer>
  /** ISO 8601. */
  modified: string
}

/** The upstream's list in a remote repository, otherwise the published manifests. */
async function loadReferrers(repository: Repository, name: string, subject: string): Promise<Known> {
  const listed = await repository.version(name, referrersReference(subject))
  const [file] = listed?.files ?? []
  if (listed && file && !('offered' in file)) {
    const all = parseReferrers(await collect((await repository.open(file)).read(), file.size))
    return { all, modified: listed.publishedAt }
  }
  const modified = (await repository.package(name))?.modified ?? repository.record.createdAt
  return { all: publishedReferrers(repository, name, subject), modified }
}

/** In order of publication. */
async function* publishedReferrers(repository: Repository, name: string, subject: string): AsyncIterable<Referrer> {
  for await (const { version, meta } of repository.versions(name)) {
    if (!meta.includes(subject)) continue
    const { subject: about, mediaType, size, artifactType, annotations } = readEntry(meta)
    if (about !== subject) continue
    yield {
      mediaType,
      digest: version,
      size,
      ...(artifactType === undefined ? {} : { artifactType }),
      ...(annotations === undefined ? {} : { annotations }),
    }
  }
}

/** A page begins after the last digest of the previous one. If that manifest was removed, the list starts over. */
async function page(
  all: Known['all'],
  type: string | undefined,
  { n, last }: { n: number; last: string },
): Promise<{ entries: Referrer[]; next: boolean }> {
  let [entries, bytes, isFull]: [Referrer[], number, boolean] = [[], 0, false]
  let hasBegun = last === ''
  for await (const each of all) {
    if (pace.isDue) await pace.rest()
    if (type !== undefined && each.artifactType !== type) continue
    if (!hasBegun && each.digest === last) [entries, bytes, isFull, hasBegun] = [[], 0, false, true]
    else if (!isFull) {
      bytes += JSON.stringify(each).length
      isFull = entries.length >= n || (entries.length > 0 && bytes > PAGE_BYTES)
      if (!isFull) entries.push(each)
    }
    if (isFull && hasBegun) break
  }
  return { entries, next: isFull && entries.length > 0 }
}
