/**
 * Publishes files that were received without their ecosystem's client, by the requests that the client would have sent
 * (`Format.bareFiles`). The principal needs the same rights as for these requests.
 */

import type { Digest, ScopedPath, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { asRequest, type BareFile } from '../../../protocol/format/bare-file.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Repository } from '../../../protocol/format/repository.js'
import type { Reply } from '../../../protocol/http/reply.js'
import { type HttpRequest, siteUrl } from '../../../protocol/http/request.js'
import { kindOf } from '../../../protocol/http/status.js'
import { QUARANTINE_HEADER } from '../../../protocol/registry/serving/quarantine-notice.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface BareFilesOptions {
  formats: readonly Format[]
  metadata: Pick<Metadata, 'file' | 'version'>
  open: (record: RepositoryRecord, principal: Principal) => Repository
  registry: Pick<Registry, 'writable'>
  /** Answers a request inside a repository on behalf of the principal (`Registry.handleFor`). */
  handleFor: (principal: Principal, request: HttpRequest) => Promise<Reply>
  /** Where a digest is recorded. */
  holders: (digest: Digest) => Promise<ScopedPath[]>
}

export interface ReceivedFile {
  /** The file's name, without a folder. */
  name: string
  /** With the hashes of its format, so that the file is written only once. */
  stored: StoredBlob
  fields: Readonly<Record<string, string>>
  /** The publisher has said what kind of file it is, so its name may have any ending. */
  isAnyKind?: boolean
}

export interface PublishedName {
  package: string
  version: string
}

export interface PublishedFile {
  published: PublishedName[]
  /** Why the version is quarantined; undefined: it is not. */
  quarantineReason: string | undefined
  /** Field values that this file supplies for other files in the same upload. */
  companions: { prefix: string; fields: Record<string, string> } | undefined
}

/** The repository, the principal, and the request that brought the file. */
export interface PublishingRequest {
  repository: RepositoryRecord
  principal: Principal
  request: HttpRequest
  /** The key that the client has named, which may be that of a virtual repository around `repository`. Default: its own. */
  addressed?: string
}

/** Throws what the format or the gate refuses with. */
export async function publishBareFile(
  options: BareFilesOptions,
  publisher: PublishingRequest,
  received: ReceivedFile,
): Promise<PublishedFile> {
  const { repository: record, principal, request } = publisher
  const { name, stored, fields } = received
  const support = options.formats.find((format) => format.name === record.format)?.bareFiles
  if (!support) throw notPublishable(record)
  if (!received.isAnyKind) checkName(name, support.endings)
  const repository = options.registry.writable(record, principal)
  const base = `/repository/${publisher.addressed ?? record.key}`
  const file: BareFile = {
    name,
    bytes: await repository.open({ path: name, ...stored }),
    sha256: stored.digest,
    repository,
    base: siteUrl(request) + base,
    signal: request.signal,
    field: (field) => (Object.hasOwn(fields, field) ? fields[field]?.trim() || undefined : undefined),
  }
  const published: PublishedName[] = []
  let quarantineReason: string | undefined
  for await (const sent of support.requests(file)) {
    const reply = await options.handleFor(principal, asRequest(request, base, sent, stored))
    refuseFailure(reply)
    quarantineReason = reply.headers?.[QUARANTINE_HEADER] ?? quarantineReason
    if (sent.publishes) published.push(sent.publishes)
  }
  return {
    published: published.length > 0 ? published : await versionsWith(options, record, stored.digest),
    quarantineReason,
    companions: await support.companions?.(file),
  }
}

export function notPublishable({ format }: RepositoryRecord): RegistryError {
  return new RegistryError('unsupported', `Files of the format ${format} are published with its own client only`, {
    code: 'client_needed',
  })
}

export function checkName(name: string, endings: readonly string[]): void {
  if (endings.length === 0 || endings.some((ending) => name.endsWith(ending))) return
  throw new RegistryError(
    'invalid',
    `${JSON.stringify(name.slice(0, 100))} cannot be published here: file names end with ${endings.join(', ')}`,
    { code: 'invalid_filename' },
  )
}

export function refuseFailure({ status, body }: Reply): void {
  if (status < 400) return
  const said = typeof body === 'string' && body !== '' ? body.slice(0, 500) : `The file was refused with ${status}`
  throw new RegistryError(kindOf(status) ?? 'invalid', said)
}

async function versionsWith(
  { holders, metadata, formats }: BareFilesOptions,
  { scope, format }: RepositoryRecord,
  digest: Digest,
): Promise<PublishedName[]> {
  const { grammar, parts } = formats.find(({ name }) => name === format) ?? {}
  const found = new Map<string, PublishedName>()
  for (const holder of await holders(digest)) {
    const file = holder.scope === scope ? await metadata.file(scope, holder.path) : undefined
    // Parts of a package, such as layers, are recorded under another name.
    if (!file || (parts && parts.packageOf(file.package) !== file.package)) continue
    const entry = await metadata.version(scope, file.package, file.version)
    const version = grammar?.version?.(entry?.meta ?? '') ?? file.version
    found.set(`${file.package}\0${version}`, { package: file.package, version })
  }
  return [...found.values()]
}
