/** Which resources the files of one run own, according to the claims from before that run. */
import type { ConfigurationRequest } from '../../../protocol/rest/shapes/configuration.js'
import { isSharedSource } from '../../../protocol/rest/shapes/configuration-source.js'
import type { BoundSection, StoredResource } from './bound-section.js'
import { claimOn, type ResourceClaim } from './claims.js'
import { type ExportOwner, isExportOwner } from './export-owners.js'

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
  /** Another file that an export has given the same owner. */
  readonly namesake: ExportOwner | undefined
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
  ) {
    const { source } = request
    this.owner = named ?? source
    this.signature = { owner: this.owner, ...(isExportOwner(this.owner) && { source }) }
    const atPath = exports.filter((one) => one.source === source && one.name !== this.owner)
    this.#names = new Set([this.owner, ...atPath.filter((one) => one.isMostlyDescribed).map(({ name }) => name)])
    if (!isSharedSource(source)) this.#names.add(source)
    const own = exports.find(({ name }) => name === this.owner)
    this.unreplaced = own || !isExportOwner(this.owner) ? [] : atPath.filter((one) => !one.isMostlyDescribed)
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

  /** Other teams may have used the same pipe, so piped files keep only those of its resources that they describe. */
  noteDescribed(resource: SectionResource): void {
    const claim = this.claimOn(resource)
    if (claim && isSharedSource(claim.owner) && isSharedSource(this.#request.source)) this.#inherited.add(claim)
  }

  /** The owner who stands in the way of a change; undefined: the files may change the resource. */
  otherOwnerOf(resource: SectionResource): string | undefined {
    return this.#request.take_over || this.owns(resource) ? undefined : this.claimOn(resource)?.owner
  }

  /** Whether a file has listed this name as absent in its last run. */
  knowsAsAbsent(section: BoundSection, name: string): boolean {
    return claimOn(this.#claims, section.declared.name, { name, instance: ABSENT })?.instance === ABSENT
  }
}

/** The instance of a claim that records an entry with `absent: true`. */
export const ABSENT = 'absent'

export function belongsTo(owner: string): string {
  return `belongs to ${owner}. Change it there, or apply with --take-over`
}
