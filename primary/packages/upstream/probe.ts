/**
 * Finds out whether Cairn can use an upstream, by reading what the format would read first (`UpstreamProtocol.probe`). Nothing is stored.
 * An upstream counts as usable only if one of its documents has shown that.
 */

import { constants, gunzipSync } from 'node:zlib'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { siteOf } from '../../../protocol/format/download-site.js'
import type { DocumentRequest, UpstreamProtocol } from '../../../protocol/format/upstream.js'
import type { UpstreamProbe } from '../../../protocol/format/upstream-probe.js'
import { REPLACED_FILES } from '../../../protocol/registry/kinds/remote/replaced.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { recordedSets } from '../index-sets/packages.js'
import type { UpstreamReply } from './client.js'
import { ANSWER_MS, bodyWithin, codingOf, invalidReply, readDocument } from './document.js'
import { blamingUpstream, GONE, REFUSALS, requireFound } from './reply.js'
import type { UpstreamRequests } from './requests.js'
import type { SideDocuments } from './side-documents.js'
import { beginsAsPage, WebPageError } from './web-page.js'

export interface UpstreamProbeParts {
  requests: Pick<UpstreamRequests, 'get' | 'baseOf' | 'formatOf'>
  sideDocuments: Pick<SideDocuments, 'sourceOf' | 'contextOf' | 'forget'>
  metadata: Pick<Metadata, 'allVersions' | 'packages'>
}

export interface ProbeResult {
  /** The status at the upstream's own address. */
  status: number
  /** undefined: the upstream has no document that would tell. */
  isUsable: boolean | undefined
  /** A sentence that says what was read, or what is wrong. */
  finding: string
}

type ProbeVerdict = Omit<ProbeResult, 'status'>

/** An index may have hundreds of megabytes, so only its beginning is read. */
const HEAD_BYTES = 256 * 1024
/** This much of gzip unpacks to at most 8 MiB. */
const PACKED_HEAD_BYTES = 8 * 1024
/** A server of another protocol version may take a document's name for a query that it does not know. The next document then decides. */
const UNKNOWN_QUERY = new Set([400, 406])
const SAMPLE_BYTES = 16 * 1024 * 1024

/** Throws if the upstream does not answer. */
export async function probeUpstream(parts: UpstreamProbeParts, repository: RepositoryRecord): Promise<ProbeResult> {
  const { requests, sideDocuments } = parts
  const base = requests.baseOf(repository)
  const root = await requests.get(repository, { subject: '', url: base, headers: {} })
  root.cancel()
  const { status } = root
  const { upstream = {} } = requests.formatOf(repository)
  sideDocuments.forget(repository)
  try {
    const verdict = await verdictOn(parts, repository, upstream)
    // Registries that give out tokens answer 401 at their own address, also to those who may pull.
    const wantsLogin = status === 407 || (status === 401 && !upstream.tokens)
    if (verdict.isUsable === undefined && wantsLogin)
      return { status, isUsable: false, finding: `The upstream ${base.host} wants other credentials` }
    return { status, ...verdict }
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    return { status, isUsable: false, finding: error.message }
  }
}

/** Throws if an answer cannot be used. */
async function verdictOn(
  parts: UpstreamProbeParts,
  repository: RepositoryRecord,
  upstream: UpstreamProtocol,
): Promise<ProbeVerdict> {
  const { entry, sample, findSample } = siteOf(repository, upstream)?.probe ?? upstream.probe ?? {}
  const base = parts.requests.baseOf(repository)
  const source = parts.sideDocuments.sourceOf(repository, '')
  const absent: string[] = []
  if (entry) {
    let isRefused = false
    for (const path of new Set([...(await documentsInUse(parts, repository, upstream)), ...entry.paths])) {
      const status = await readEntry(parts, repository, entry, path)
      if (status === 200) {
        await blamingUpstream(base, () => upstream.listing?.locate?.(source))
        return { isUsable: true, finding: `Cairn can read its ${path || base.pathname}` }
      }
      isRefused ||= REFUSALS.has(status)
      absent.push(path || base.pathname)
    }
    if (entry.isRequired?.(base) && !(isRefused && upstream.tokens)) {
      const what = isRefused ? `wants other credentials for ${absent[0]}, or has none` : `has no ${absent[0]}`
      throw new RegistryError('upstream', `The upstream ${base.host} ${what}`)
    }
  }
  if (sample !== undefined) {
    const known = await parts.metadata.packages(repository.scope, { limit: 1, withListed: true })
    const readable = async (name: string | undefined) =>
      name !== undefined && (await readSample(parts, repository, upstream, name)) ? name : undefined
    let name: string | undefined
    for (const one of new Set([...known.map((one) => one.name), sample])) name ??= await readable(one)
    name ??= await readable(await blamingUpstream(base, () => findSample?.(source)))
    if (name !== undefined) return { isUsable: true, finding: `Cairn can read its versions of ${name}` }
    absent.push(`package ${sample}`)
  }
  const lacking =
    absent.length > 0 ? `It has no ${absent[0]}` : 'Such an upstream has no document that Cairn could check'
  return {
    isUsable: undefined,
    finding: `${lacking}, so only a client's request will show whether the address is right`,
  }
}

/** Clients choose the suites and branches of a distribution, so only their earlier requests tell where its indexes are. */
async function documentsInUse(
  { metadata }: UpstreamProbeParts,
  repository: RepositoryRecord,
  { indexSets }: UpstreamProtocol,
): Promise<readonly string[]> {
  if (!indexSets) return []
  for await (const { package: name, files } of recordedSets(metadata, repository)) {
    const documents = name === REPLACED_FILES ? [] : indexSets.documents(name)
    const held = documents.find((path) => files.some((file) => file.path === path))
    if (held !== undefined) return [held]
  }
  return []
}

/** Returns the status. Throws `upstream` for a document of another kind. */
async function readEntry(
  { requests }: UpstreamProbeParts,
  repository: RepositoryRecord,
  { paths, pattern, query }: NonNullable<UpstreamProbe['entry']>,
  path: string,
): Promise<number> {
  const reply = await requests.get(repository, {
    subject: '',
    url: new URL(`./${path}`, requests.baseOf(repository)),
    headers: { 'accept-encoding': 'identity', ...query?.headers },
    ...(query && { body: Buffer.from(query.body) }),
  })
  if (UNKNOWN_QUERY.has(reply.status) && path !== paths.at(-1)) {
    reply.cancel()
    return reply.status
  }
  if (isAbsent(reply)) return reply.status
  // Some servers compress whatever they are asked for. Others call a file that ends in .gz encoded.
  const isEncoded = codingOf(reply) === 'gzip'
  const sent = await headOf(reply)
  const head = isEncoded ? inflatedHead(sent, reply.url) : sent
  if (beginsAsPage(head)) throw new WebPageError(path || reply.url.pathname, reply.url)
  const forms = path.endsWith('.gz') ? [head, sent] : [head]
  if (forms.some((form) => pattern.test(form.toString('latin1')))) return reply.status
  throw invalidReply(reply.url, `something else than ${path || reply.url.pathname} of a ${repository.format} registry`)
}

/** False: the upstream has no versions of the package. Throws `upstream` for a document that the format cannot read. */
async function readSample(
  { requests, sideDocuments }: UpstreamProbeParts,
  repository: RepositoryRecord,
  { listing }: UpstreamProtocol,
  name: string,
): Promise<boolean> {
  const base = requests.baseOf(repository)
  const others = sideDocuments.sourceOf(repository, name)
  const request = async (question: DocumentRequest | undefined) => {
    if (!question) return undefined
    const headers = { 'accept-encoding': 'gzip', ...question.headers }
    const reply = await requests.get(repository, { subject: name, url: new URL(question.path, base), headers })
    return isAbsent(reply) ? undefined : { question, reply }
  }
  const located = await blamingUpstream(base, () => listing?.locate?.(others, name))
  const found =
    (await request(listing?.ask(name, located ?? base))) ??
    (await request(await blamingUpstream(base, () => listing?.askInstead?.(name, others))))
  if (!listing || !found) return false
  const { question, reply } = found
  const document = await readDocument(reply, SAMPLE_BYTES, ANSWER_MS)
  const source = sideDocuments.contextOf(repository, name, reply, question.headers)
  const { versions, tags } = await blamingUpstream(reply.url, () => listing.parse(name, document, source))
  return versions.length > 0 || Object.keys(tags).length > 0
}

/** Ends a reply that has no document. Throws `upstream` for a status that means neither yes nor no. */
function isAbsent(reply: UpstreamReply): boolean {
  if (GONE.has(reply.status)) reply.cancel()
  else requireFound(reply)
  return reply.status !== 200
}

function inflatedHead(sent: Buffer, url: URL): Buffer {
  try {
    return gunzipSync(sent.subarray(0, PACKED_HEAD_BYTES), { finishFlush: constants.Z_SYNC_FLUSH }).subarray(
      0,
      HEAD_BYTES,
    )
  } catch (cause) {
    throw invalidReply(url, 'a document that cannot be unpacked', cause)
  }
}

async function headOf(reply: UpstreamReply): Promise<Buffer> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of bodyWithin(reply, ANSWER_MS)) {
    chunks.push(Buffer.from(chunk))
    bytes += chunk.length
    if (bytes >= HEAD_BYTES) break
  }
  reply.cancel()
  return Buffer.concat(chunks)
}
