/** The documents that ansible-galaxy resolves with: the root, a collection, the pages of its versions, and one version. */

import type { Package, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RenderedIndex, RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { compareSemver } from '../text/semver.js'
import { currentEntry, undescribed } from './description.js'
import { readEntry } from './entry.js'
import { archiveName, archivePath, collectionPath } from './names.js'
import { pageAskedIn, pageLinks } from './paging.js'

export interface CollectionParams {
  namespace: string
  name: string
}
export type VersionCall = RouteCall<CollectionParams & { version: string }>

export function fullName({ namespace, name }: CollectionParams): string {
  return `${namespace}.${name}`
}

export async function readRoot(): Promise<Reply> {
  return json({ available_versions: { v3: 'v3/' } })
}

export function readCollection(call: RouteCall<CollectionParams>): Promise<Reply> {
  const name = fullName(call.params)
  return call.index(name, 'collection', async () => {
    const { known, versions } = await versionsOf(call.repository, name)
    if (!known) return undefined
    const href = addressOf(call)
    const highest = await highestOf(versions)
    return rendered(known.modified, {
      href,
      namespace: call.params.namespace,
      name: call.params.name,
      deprecated: false,
      versions_url: `${href}versions/`,
      highest_version: { href: `${href}versions/${highest}/`, version: highest },
      created_at: known.created,
      updated_at: changeMark(known, versions),
    })
  })
}

/** The version that was published last comes first. The client sorts them itself. */
export async function readVersions(call: RouteCall<CollectionParams>): Promise<Reply> {
  const name = fullName(call.params)
  const page = pageAskedIn(call.request.query)
  return call.index(name, `versions ${page.limit} ${page.offset}`, async () => {
    const { known, versions } = await versionsOf(call.repository, name)
    if (!known) return undefined
    const data: object[] = []
    for (const record of versions.reverse().slice(page.offset, page.offset + page.limit)) {
      if (pace.isDue) await pace.rest()
      data.push({ ...summaryOf(call, record), requires_ansible: readEntry(record.meta).requires_ansible })
    }
    const links = pageLinks(`${addressOf(call)}versions/`, page, versions.length)
    return rendered(known.modified, { meta: { count: versions.length }, links, data })
  })
}

export async function readVersion(call: VersionCall): Promise<Reply> {
  const [name, { version }] = [fullName(call.params), call.params]
  const listed = await call.repository.version(name, version)
  if (!listed) throw noVersion(call.repository, name, version)
  const record = { ...listed, meta: await currentEntry(call.repository, listed) }
  const render = async () => rendered(record.publishedAt, versionDocument(call, record))
  return call.index(name, `version ${version} ${sha256(record.meta)}`, render, version)
}

export function noVersion({ key }: Repository, name: string, version: string): RegistryError {
  return new RegistryError('missing', `There is no ${name} ${version} in ${key}`)
}

function versionDocument(call: VersionCall, record: VersionRecord): object {
  const { package: name, version } = record
  const { metadata, requires_ansible, signatures, mirrored } = readEntry(record.meta)
  if (!metadata) throw new RegistryError('missing', undescribed(record))
  const archive = record.files.find(({ path }) => path === archivePath(name, version))
  const sums = archive && 'digest' in archive ? { sha256: archive.digest, size: archive.size } : mirrored
  if (!archive || !sums) throw noVersion(call.repository, name, version)
  return {
    ...summaryOf(call, record),
    requires_ansible,
    name: call.params.name,
    namespace: { name: call.params.namespace },
    collection: { name: call.params.name, href: addressOf(call) },
    artifact: { filename: archiveName(name, version), sha256: sums.sha256, size: sums.size },
    download_url: `${call.base}/${archive.path}`,
    metadata,
    signatures,
  }
}

/** A mirror of this repository reads a version again when its `updated_at` changes. */
function summaryOf(call: RouteCall<CollectionParams>, { version, publishedAt, meta }: VersionRecord): object {
  const href = `${addressOf(call)}versions/${version}/`
  return { version, href, created_at: publishedAt, updated_at: markedTime(publishedAt, meta) }
}

/**
 * The client keeps a list of versions for a day, unless this time changes. Rules change the list without changing the package, and so
 * does a minimum age that runs out.
 */
function changeMark({ modified }: Package, versions: readonly VersionRecord[]): string {
  return markedTime(modified, versions.map(({ version }) => version).join(' '))
}

/** The time, with a fraction of a second that is derived from the content. */
function markedTime(time: string, content: string): string {
  const microseconds = Number.parseInt(sha256(`${time} ${content}`).slice(0, 8), 16) % 1_000_000
  return `${time.slice(0, 19)}.${String(microseconds).padStart(6, '0')}Z`
}

/** `known` is absent if the client can see no version. */
async function versionsOf(
  repository: Repository,
  name: string,
): Promise<{ known?: Package; versions: VersionRecord[] }> {
  const known = await repository.package(name)
  const versions: VersionRecord[] = []
  if (known?.versions) for await (const record of repository.versions(name)) versions.push(record)
  return known && versions.length > 0 ? { known, versions } : { versions }
}

async function highestOf(versions: readonly VersionRecord[]): Promise<string> {
  let highest = ''
  for (const { version } of versions) {
    if (pace.isDue) await pace.rest()
    if (highest === '' || (compareSemver(version, highest) ?? 0) > 0) highest = version
  }
  return highest
}

function addressOf({ base, params }: RouteCall<CollectionParams>): string {
  return `${base}/api/v3/${collectionPath(fullName(params))}`
}

function rendered(modified: string, document: object): RenderedIndex {
  return { contentType: 'application/json', body: JSON.stringify(document), modified }
}
