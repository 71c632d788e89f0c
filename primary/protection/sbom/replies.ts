/** Answers the requests for bills. The endpoints load this file when the first one arrives. */
import type { z } from 'zod'
import { ecosystemsOf } from '../../../formats/ecosystems.js'
import { refuseStale, requireAccess } from '../../../protocol/access/refusal.js'
import { noPackage } from '../../../protocol/api/packages.js'
import type { attachedSbomShape, sbomList } from '../../../protocol/api/shapes/sbom.js'
import { type ShownVersion, shownVersion } from '../../../protocol/catalogue/reader.js'
import { CatalogueView, type ViewParts } from '../../../protocol/catalogue/view.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { BillKind } from '../../../protocol/format/attachment.js'
import { formatMissingError } from '../../../protocol/format.js'
import type { Reply } from '../../../protocol/http/reply.js'
import { type HttpRequest, siteUrl } from '../../../protocol/http/request.js'
import type { Metadata, Principal } from '../../../protocol/ports.js'
import { clientOf } from '../../../protocol/reading/reader.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import type { OpenReleases } from '../../delivery/releases/open.js'
import type { BareFilesOptions } from '../../packages/repositories/bare-files.js'
import type { LayerStore } from '../who-uses/layer-store.js'
import {
  type AttachedBill,
  attachBill,
  attachedBills,
  type BillChange,
  detachBill,
  idOfBill,
  targetOf,
} from './attached.js'
import { cyclonedxOf } from './cyclonedx.js'
import { LargeBillTurn } from './large-sboms.js'
import { releaseBill } from './release.js'
import { repositoryBill } from './repository.js'
import type { Bill } from './sbom.js'
import { spdxOf } from './spdx.js'
import { readAttestedBill } from './uploaded.reader.js'
import { type BillSource, versionBill } from './version.js'

export interface BillParts extends ViewParts, Pick<BareFilesOptions, 'registry' | 'handleFor'> {
  whoUses: { layers: Pick<LayerStore, 'contentsOf'> }
  releases: Pick<OpenReleases, 'load'>
  metadata: Pick<Metadata, 'scope'>
  /** The version of Cairn. */
  version: string
}

export interface BillCall {
  repository: RepositoryRecord
  principal: Principal
  request: HttpRequest
}

export interface VersionQuery {
  package: string
  /** Or a tag. Default: the newest version. */
  version?: string | undefined
  /** Chooses one image of an index. */
  platform?: string | undefined
}

const STANDARDS = {
  cyclonedx: { write: cyclonedxOf, mediaType: 'application/vnd.cyclonedx+json', ending: 'cdx.json' },
  spdx: { write: spdxOf, mediaType: 'application/spdx+json', ending: 'spdx.json' },
}

export class BillReplies {
  readonly #parts: BillParts
  readonly #call: BillCall

  constructor(parts: BillParts, call: BillCall) {
    refuseStale(parts.gate, call.repository)
    this.#parts = parts
    this.#call = call
  }

  ofRepository(kind: BillKind, withContents: boolean): Reply {
    const { repository, principal, request } = this.#call
    const view = CatalogueView.ofHeld(this.#parts, repository, principal)
    const turn = new LargeBillTurn()
    const bill = repositoryBill(sourceOf(this.#parts, view, request, turn), withContents)
    return {
      status: 200,
      headers: headersOf(kind, repository.key),
      body: turn.whileSending(STANDARDS[kind].write(bill, this.#parts.version)),
    }
  }

  async ofVersion(query: VersionQuery, kind: BillKind): Promise<Reply> {
    const view = this.#readerView()
    const version = await this.#find(view, query)
    const billIn = (turn: LargeBillTurn) => versionBill(sourceOf(this.#parts, view, this.#call.request, turn), version)
    return wholeReply(this.#parts, billIn, kind, nameOf(version))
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
    const attached = (await attachedBills(view, version)).map((bill) => ({
      id: idOfBill(bill.file),
      origin: bill.isAttestation ? ('attestation' as const) : ('attached' as const),
      format: bill.kind,
      subject: bill.subject,
      referrer: bill.referrer ?? null,
      bytes: bill.file.size,
      download_url: `${base}/sboms/${idOfBill(bill.file)}?${asked}`,
    }))
    return { items: [...generated, ...attached] }
  }

  async attached(query: VersionQuery, id: string): Promise<Reply> {
    const { repository, principal, request } = this.#call
    const view = this.#readerView()
    const version = await this.#find(view, query)
    const { kind, file, isAttestation } = await requireBill(view, version, id)
    requireAccess(this.#parts.gate, principal, 'read', repository, file.path)
    const bytes = await view.repository.open(file)
    const body = isAttestation
      ? await readAttestedBill(bytes.read(undefined, request.signal), undefined, clientOf(request, principal))
      : bytes
    return { status: 200, headers: headersOf(kind, `${nameOf(version)}-${id.slice(0, 8)}`), body }
  }

  async attach(query: VersionQuery): Promise<z.input<typeof attachedSbomShape>> {
    const change = await this.#change(query)
    const { id, kind } = await attachBill(change)
    return { id, format: kind, package: change.version.record.package, version: change.version.label }
  }

  async detach(query: VersionQuery, id: string): Promise<void> {
    const change = await this.#change(query)
    await detachBill(change, await requireBill(change.view, change.version, id))
  }

  async #change(query: VersionQuery): Promise<BillChange> {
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

export async function releaseReply(
  parts: BillParts,
  { principal, request }: Omit<BillCall, 'repository'>,
  name: string,
  kind: BillKind,
): Promise<Reply> {
  const release = await (await parts.releases.load()).get(name, principal)
  const billIn = (turn: LargeBillTurn) =>
    releaseBill(release, (scope) => {
      const record = parts.metadata.scope(scope)
      if (!record || !parts.gate.sees(principal, record)) return undefined
      return sourceOf(parts, CatalogueView.ofHeld(parts, record, principal), request, turn)
    })
  return wholeReply(parts, billIn, kind, release.name)
}

function sourceOf(
  { whoUses, formats }: BillParts,
  view: CatalogueView,
  { signal }: HttpRequest,
  turn: LargeBillTurn,
): BillSource {
  const { format } = view
  if (!format) throw formatMissingError(view.repository.record)
  return { view, format, layers: whoUses.layers, ecosystems: ecosystemsOf(formats), turn, signal }
}

/** For a bill whose components are all read, so that its gaps are known. */
async function wholeReply(
  { version }: BillParts,
  billIn: (turn: LargeBillTurn) => Promise<Bill>,
  kind: BillKind,
  name: string,
): Promise<Reply> {
  const turn = new LargeBillTurn()
  const bill = await turn.whileMaking(billIn(turn))
  const headers = { ...headersOf(kind, name), 'x-cairn-complete': String(bill.remarks.gaps.length === 0) }
  return { status: 200, headers, body: turn.whileSending(STANDARDS[kind].write(bill, version)) }
}

/** `linux/arm64` also finds `linux/arm64/v8`. */
async function imageFor(view: CatalogueView, whole: ShownVersion, platform: string): Promise<ShownVersion | undefined> {
  const { format, repository } = view
  const fits = (one: string | undefined) => `${one}/`.startsWith(`${platform}/`)
  const { images = [] } = (await (await format?.images?.())?.partsOf(repository, whole.record)) ?? {}
  if (images.length === 0) return format?.facts?.(whole.record, undefined).platforms?.some(fits) ? whole : undefined
  const part = images.find((one) => fits(one.platform))
  const record = part && (await repository.version(whole.record.package, part.version))
  return record?.files.every(({ path }) => view.mayLook(path)) ? shownVersion(format, record, whole.tags) : undefined
}

async function requireBill(view: CatalogueView, version: ShownVersion, id: string): Promise<AttachedBill> {
  const bill = (await attachedBills(view, version)).find(({ file }) => idOfBill(file) === id)
  if (!bill) throw new RegistryError('missing', `The version has no bill ${id}`, { code: 'sbom_missing' })
  return bill
}

function nameOf({ record, label }: ShownVersion): string {
  return label === '' ? record.package : `${record.package}-${label}`
}

function headersOf(kind: BillKind, name: string): Record<string, string> {
  const { mediaType, ending } = STANDARDS[kind]
  return {
    'content-type': mediaType,
    'content-disposition': `attachment; filename="${name.replace(/[^\w.+-]+/g, '_').slice(0, 150)}.${ending}"`,
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
  }
}
