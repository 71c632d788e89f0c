/** Which resources the files of one run own, according to the claims from before that run. */
import type { ConfigurationRequest } from '../../../protocol/rest/shapes/configuration.js'
import { isSharedSource } from '../../../protocol/rest/shapes/configuration-source.js'
import type { BoundSection, StoredResource } from './bound-section.js'
import { claimOn, type ResourceClaim } from './claims.js'
import { type ExportOwner, isExportOwner } from './export-owners.js'
import type { PathOwner } from './path-owner.js'

/** `stored` is undefined for a resource that does not exist yet. */
export interface SectionResource {
  section: BoundSection
  stored: StoredResource | undefined
}

export class Ownership {
  readonly owner: string
  /** What a claim says about these files. */
  readonly signature: Pick<ResourceClaim, 'owner' | 'source'>
  /** In the first run of an export: earlier ones from the same path, which seem to be other files. */
  readonly unreplaced: readonly ExportOwner[]
  /** For an export: earlier ones from other paths, most of whose resources it describes. */
  readonly overlapped: readonly ExportOwner[]
  /** Another file that an export has given the same owner. */
  readonly namesake: ExportOwner | undefined
  /** What files without an owner have applied from the same path, if those seem to be other files. */
  readonly othersAtPath: readonly string[]
  /** The owner, and the names that the same files had before. */
  readonly #names: Set<string>
  readonly #request: ConfigurationRequest
  readonly #claims: ReadonlyMap<string, ResourceClaim>
  readonly #inherited = new Set<ResourceClaim>()

  /** `named`: the owner that the files name. */
  constructor(
    request: ConfigurationRequest,
    claims: ReadonlyMap<string, ResourceClaim>,
    named?: string,
    exports: readonly ExportOwner[] = [],
    path?: PathOwner,
  ) {
    const { source } = request
    this.owner = named ?? source
    this.signature = { owner: this.owner, ...(isExportOwner(this.owner) && { source }) }
    const atPath = exports.filter((one) => one.source === source && one.name !== this.owner)
    this.#names = new Set([this.owner, ...atPath.filter((one) => one.isMostlyDescribed).map(({ name }) => name)])
    const isAnother = path && !isSharedSource(source) && areOtherFiles(path, this.owner !== source)
    this.othersAtPath = isAnother ? path.undescribed : []
    if (!isSharedSource(source) && !isAnother) this.#names.add(source)
    const own = exports.find(({ name }) => name === this.owner)
    this.unreplaced = own || !isExportOwner(this.owner) ? [] : atPath.filter((one) => !one.isMostlyDescribed)
    const mayRenew = isExportOwner(this.owner) && !request.take_over
    this.overlapped = exports.filter(
      (one) => mayRenew && one.isMostlyDescribed && one.hasRemovable && !this.#names.has(one.name),
    )
    const mayBeAnother = own?.source !== source || isSharedSource(source)
    this.namesake = own && mayBeAnother && !own.isMostlyDescribed && !request.take_over ? own : undefined
    this.#request = request
    this.#claims = claims
  }

  claimOn({ section, stored }: SectionResource): ResourceClaim | undefined {
    return stored && claimOn(this.#claims, section.declared.name, stored)
  }

  /** Files that begin to name their owner keep what they owned under their path, or as an earlier export at that path. */
  owns(resource: SectionResource): boolean {
    const claim = this.claimOn(resource)
    return claim !== undefined && (this.#names.has(claim.owner) || this.#inherited.has(claim))
  }

  /** Other teams may have used the same pipe, so piped files keep only those of its resources that they describe. So do other files at a path. */
  noteDescribed(resource: SectionResource): void {
    const claim = this.claimOn(resource)
    const { source } = this.#request
    if (claim && (claim.owner === source || (isSharedSource(claim.owner) && isSharedSource(source))))
      this.#inherited.add(claim)
  }

  /** Whether these files have this owner, or had it before. */
  isCalled(owner: string): boolean {
    return this.#names.has(owner)
  }

  /** Whether these files have tried to adopt the resource of another owner. */
  hasWanted({ wantedBy = [] }: ResourceClaim): boolean {
    return wantedBy.some((owner) => this.isCalled(owner))
  }

  /** The claim with the record of whether these files want to adopt its resource. */
  withWish({ wantedBy = [], ...claim }: ResourceClaim, wants: boolean): ResourceClaim {
    const owners = [...wantedBy.filter((owner) => !this.isCalled(owner)), ...(wants ? [this.owner] : [])]
    return { ...claim, ...(owners.length > 0 && { wantedBy: owners.sort() }) }
  }

  /** The owner who stands in the way of a change; undefined: the files may change the resource. */
  otherOwnerOf(resource: SectionResource): string | undefined {
    const claim = this.claimOn(resource)
    return this.#request.take_over || this.owns(resource) || claim?.isLeftOver ? undefined : claim?.owner
  }

  /** Whether a file has listed this name as absent in its last run. */
  knowsAsAbsent(section: BoundSection, name: string): boolean {
    return claimOn(this.#claims, section.declared.name, { name, instance: ABSENT })?.instance === ABSENT
  }
}

/** Files without an owner get the benefit of the doubt, since their path is all that they have: one resource may have been renamed. */
function areOtherFiles({ described, undescribed }: PathOwner, isNamed: boolean): boolean {
  return isNamed ? described < undescribed.length : described === 0 && undescribed.length > 1
}

/** The instance of a claim that records an entry with `absent: true`. */
export const ABSENT = 'absent'

export function belongsTo(owner: string): string {
  return `belongs to ${owner}. Change it there, or apply with --take-over`
}
