/** Answers the requests for SBOMs. The endpoints load this file when the first one arrives. */

import type { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { SbomKind } from '../../../protocol/format/attachment.js'
import { formatMissingError } from '../../../protocol/format/format.js'
import { clientOf } from '../../../protocol/http/reading-client.js'
import type { Reply } from '../../../protocol/http/reply.js'
import { type HttpRequest, siteUrl } from '../../../protocol/http/request.js'
import { refuseStale, requireAccess } from '../../../protocol/registry/access/refusal.js'
import { type ShownVersion, shownVersion } from '../../../protocol/registry/catalogue/reader.js'
import { CatalogueView, type ViewParts } from '../../../protocol/registry/catalogue/view.js'
import { noPackage } from '../../../protocol/rest/api/packages.js'
import type { attachedSbomShape, sbomList } from '../../../protocol/rest/shapes/sbom.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { BareFilesOptions } from '../../packages/repositories/bare-files.js'
import type { DependencyGaps } from '../assessment/dependency-gaps.js'
import type { Inventory } from '../inventory/inventory.js'
import {
  type AttachedSbom,
  attachedSboms,
  attachSbom,
  detachSbom,
  idOfSbom,
  type SbomChange,
  targetOf,
} from './attached.js'
import { cyclonedxOf } from './cyclonedx.js'
import type { SbomSource } from './found.js'
import { LargeSbomTurn } from './large-sboms.js'
import { repositorySbom } from './repository.js'
import type { Sbom } from './sbom.js'
import { spdxOf } from './spdx.js'
import { readAttestedSbom } from './uploaded.reader.js'
import { versionSbom } from './version.js'

export interface SbomParts extends ViewParts, Pick<BareFilesOptions, 'registry' | 'handleFor'> {
  inventory: Inventory
  dependencyGaps: DependencyGaps
  /** The version of Cairn. */
  version: string
}

export interface SbomCall {
  repository: RepositoryRecord
  principal: Principal
  request: HttpRequest
}

export interface VersionQuery {
  package: string
  /** A version or a tag. Default: the newest version. */
  version?: string | undefined
  /** Chooses one image of an index. */
  platform?: string | undefined
}

const STANDARDS = {
  cyclonedx: { write: cyclonedxOf, mediaType: 'application/vnd.cyclonedx+json', ending: 'cdx.json' },
  spdx: { write: spdxOf, mediaType: 'application/spdx+json', ending: 'spdx.json' },
}

export class SbomReplies {
  readonly #parts: SbomParts
  readonly #call: SbomCall

  constructor(parts: SbomParts, call: SbomCall) {
    refuseStale(parts.gate, call.repository)
    this.#parts = parts
    this.#call = call
  }

  ofRepository(kind: SbomKind, withContents: boolean): Reply {
    const { repository, principal, request } = this.#call
    const view = CatalogueView.ofStored(this.#parts, repository, principal)
    const turn = new LargeSbomTurn()
    const sbom = repositorySbom(sbomSourceOf(this.#parts, view, request, turn), withContents)
    return {
      status: 200,
      headers: headersOf(kind, repository.key),
      body: turn.whileSending(STANDARDS[kind].write(sbom, this.#parts.version)),
    }
  }

  async ofVersion(query: VersionQuery, kind: SbomKind): Promise<Reply> {
    const view = this.#readerView()
    const version = await this.#find(view, query)
    const sbomIn = (turn: LargeSbomTurn) =>
      versionSbom(sbomSourceOf(this.#parts, view, this.#call.request, turn), version, this.#parts.dependencyGaps)
    return wholeSbomReply(this.#parts, sbomIn, kind, nameOf(version))
  }

  async list(query: VersionQuery): Promise<z.input<typeof sbomList>> {
    const view = this.#readerView()
    const version = await this.#find(view, query)
    const { package: name, version: subject } = version.record
    const base = `${siteUrl(this.#call.request)}/api/v1/repositories/${view.repository.key}/version`
    const asked = new URLSearchParams({ package: name, ...(subject !== '' && { version: subject }) })
    const generated = (['cyclonedx', 'spdx'] as const).map((format) => {
      const download_url = `${base}/sbom?${asked}&format=${format}`
      return { id: null, origin: 'generated' as const, format, subject, referrer: null, bytes: null, download_url }
    })
    const attached = (await attachedSboms(view, version)).map((sbom) => ({
      id: idOfSbom(sbom.file),
      origin: sbom.isAttestation ? ('attestation' as const) : ('attached' as const),
      format: sbom.kind,
      subject: sbom.subject,
      referrer: sbom.referrer ?? null,
      bytes: sbom.file.size,
      download_url: `${base}/sboms/${idOfSbom(sbom.file)}?${asked}`,
    }))
    return { items: [...generated, ...attached] }
  }

  async attached(query: VersionQuery, id: string): Promise<Reply> {
    const { repository, principal, request } = this.#call
    const view = this.#readerView()
    const version = await this.#find(view, query)
    const { kind, file, isAttestation } = await requireSbom(view, version, id)
    requireAccess(this.#parts.gate, principal, 'read', repository, file.path)
    const bytes = await view.repository.open(file)
    const body = isAttestation
      ? await readAttestedSbom(bytes.read(undefined, request.signal), undefined, clientOf(request, principal))
      : bytes
    return { status: 200, headers: headersOf(kind, `${nameOf(version)}-${id.slice(0, 8)}`), body }
  }

  async attach(query: VersionQuery): Promise<z.input<typeof attachedSbomShape>> {
    const change = await this.#change(query)
    const { id, kind } = await attachSbom(change)
    return { id, format: kind, package: change.version.record.package, version: change.version.label }
  }

  async detach(query: VersionQuery, id: string): Promise<void> {
    const change = await this.#change(query)
    await detachSbom(change, await requireSbom(change.view, change.version, id))
  }

  async #change(query: VersionQuery): Promise<SbomChange> {
    const { gate, registry, handleFor } = this.#parts
    const { repository, principal, request } = this.#call
    const view = new CatalogueView(this.#parts, registry.writable(repository, principal), principal)
    targetOf(view)
    return { gate, handleFor, principal, request, view, version: await this.#find(view, query) }
  }

  #readerView(): CatalogueView {
    return CatalogueView.of(this.#parts, this.#call.repository, this.#call.principal)
  }

  async #find(view: CatalogueView, { package: written, version, platform }: VersionQuery): Promise<ShownVersion> {
    const name = view.format?.grammar?.name?.(written) ?? written
    const found = version === undefined ? (await view.package(name))?.newest : await view.version(name, version)
    const label = version === undefined ? name : `${name}@${version}`
    if (!found) throw noPackage(this.#call.repository, label)
    const chosen = platform === undefined ? found : await imageFor(view, found, platform)
    if (!chosen) throw noPackage(this.#call.repository, `${label} for ${platform}`)
    return chosen
  }
}

export function sbomSourceOf(
  { inventory, formats }: SbomParts,
  view: CatalogueView,
  { signal }: HttpRequest,
  turn: LargeSbomTurn,
): SbomSource {
  const { format } = view
  if (!format) throw formatMissingError(view.repository.record)
  return { view, format, inventory, ecosystems: formats, turn, signal }
}

/** Replies with an SBOM whose components have all been read, so that its gaps are known in advance. */
export async function wholeSbomReply(
  { version }: SbomParts,
  sbomIn: (turn: LargeSbomTurn) => Promise<Sbom>,
  kind: SbomKind,
  name: string,
): Promise<Reply> {
  const turn = new LargeSbomTurn()
  const sbom = await turn.whileMaking(sbomIn(turn))
  const headers = { ...headersOf(kind, name), 'x-cairn-complete': String(sbom.remarks.gaps.length === 0) }
  return { status: 200, headers, body: turn.whileSending(STANDARDS[kind].write(sbom, version)) }
}

/** `linux/arm64` also finds `linux/arm64/v8`. */
async function imageFor(view: CatalogueView, whole: ShownVersion, platform: string): Promise<ShownVersion | undefined> {
  const { format, repository } = view
  const fits = (one: string | undefined) => `${one}/`.startsWith(`${platform}/`)
  const { images = [] } = (await (await format?.images?.())?.partsOf(repository, whole.record)) ?? {}
  if (images.length === 0) return format?.facts?.(whole.record, undefined).platforms?.some(fits) ? whole : undefined
  const part = images.find((one) => fits(one.platform))
  const record = part && (await repository.version(whole.record.package, part.version))
  return record?.files.every(({ path }) => view.maySeeMetadata(path))
    ? shownVersion(format, record, whole.tags)
    : undefined
}

async function requireSbom(view: CatalogueView, version: ShownVersion, id: string): Promise<AttachedSbom> {
  const sbom = (await attachedSboms(view, version)).find(({ file }) => idOfSbom(file) === id)
  if (!sbom) throw new RegistryError('missing', `The version has no SBOM ${id}`, { code: 'sbom_missing' })
  return sbom
}

function nameOf({ record, label }: ShownVersion): string {
  return label === '' ? record.package : `${record.package}-${label}`
}

function headersOf(kind: SbomKind, name: string): Record<string, string> {
  const { mediaType, ending } = STANDARDS[kind]
  return {
    'content-type': mediaType,
    'content-disposition': `attachment; filename="${name.replace(/[^\w.+-]+/g, '_').slice(0, 150)}.${ending}"`,
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
  }
}
