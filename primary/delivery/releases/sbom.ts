/**
 * The SBOM of a release: its versions, and the packages in its images. Each version is described from a stage that still has the released
 * bytes and that the reader may see. If there is no such stage, only the name and hashes that the release has recorded are listed.
 */

import type { ReleasedVersion } from '../../../protocol/contract/records/releases.js'
import type { SbomKind } from '../../../protocol/format/attachment.js'
import type { Reply } from '../../../protocol/http/reply.js'
import type { ShownVersion } from '../../../protocol/registry/catalogue/reader.js'
import { CatalogueView, ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { SbomSource } from '../../protection/sbom/found.js'
import type { LargeSbomTurn } from '../../protection/sbom/large-sboms.js'
import { type SbomCall, type SbomParts, sbomSourceOf, wholeSbomReply } from '../../protection/sbom/replies.js'
import type { Sbom, SbomComponent } from '../../protection/sbom/sbom.js'
import { componentOf, contentsOf, ownFiles } from '../../protection/sbom/version.js'
import { placesOf, type Release } from './history.js'
import type { OpenReleases } from './open.js'

export interface ReleaseSbomParts extends SbomParts {
  releases: Pick<OpenReleases, 'load'>
  metadata: Pick<Metadata, 'scope'>
}

/** undefined: the repository is gone, or the reader does not see it. */
type SourceOf = (scope: string) => SbomSource | undefined

/** Components that stay in memory until they are written. The versions after them are read a second time. */
const MOST_KEPT = 10_000

export async function releaseSbomReply(
  parts: ReleaseSbomParts,
  { principal, request }: Omit<SbomCall, 'repository'>,
  name: string,
  kind: SbomKind,
): Promise<Reply> {
  const release = await (await parts.releases.load()).get(name, principal)
  const sbomIn = (turn: LargeSbomTurn) =>
    releaseSbom(release, (scope) => {
      const record = parts.metadata.scope(scope)
      if (!record || !parts.gate.sees(principal, record)) return undefined
      return sbomSourceOf(parts, CatalogueView.ofStored(parts, record, principal), request, turn)
    })
  return wholeSbomReply(parts, sbomIn, kind, release.name)
}

async function releaseSbom(release: Release, sourceOf: SourceOf): Promise<Sbom> {
  const gaps: string[] = []
  const described = (version: ReleasedVersion) => {
    const sources = placesOf(release).flatMap(({ scopes }) => sourceOf(scopes[version.format] ?? '') ?? [])
    return describe(version, sources.toReversed(), gaps)
  }
  // The reply says in a header whether there are gaps, so every version is read before the first is written.
  const kept: SbomComponent[] = []
  let count = 0
  for (const version of release.versions) {
    const component = await described(version)
    count += countOf(component)
    if (count <= MOST_KEPT) kept.push(component)
  }
  async function* components(): AsyncIterable<SbomComponent> {
    for (const [i, version] of release.versions.entries()) yield kept[i] ?? (await described(version))
  }
  return {
    subject: { kind: 'collection', name: release.name },
    components: components(),
    remarks: { at: release.entries[0].at, gaps },
  }
}

function countOf({ parts = [] }: SbomComponent): number {
  return parts.reduce((sum, part) => sum + countOf(part), 1)
}

async function describe(released: ReleasedVersion, sources: SbomSource[], gaps: string[]): Promise<SbomComponent> {
  for (const source of sources) {
    const version = await versionIn(source, released)
    if (!version) continue
    const { view, format } = source
    const files = await ownFiles(view, version)
    const own = files.filter((file) =>
      [released, ...released.parts].some((one) => one.files.some(({ path }) => path === file.path)),
    )
    const digests = new Set(own.flatMap((file) => ('digest' in file ? file.digest : [])))
    if (!released.files.every(({ digest }) => digests.has(digest))) continue
    const component = componentOf(format, version, own, await view.repository.package(version.record.package))
    const contents = await contentsOf(source, version, gaps)
    return contents.length > 0 ? { ...component, parts: [...(component.parts ?? []), ...contents] } : component
  }
  const { package: name, version } = released.shown
  gaps.push(`${name} ${version} was removed, changed or refused in its stages, so only its files are named`)
  const parts = released.files.map(
    ({ path, digest }): SbomComponent => ({ kind: 'file', name: path, hashes: { sha256: digest } }),
  )
  return { kind: 'library', name, version: version || undefined, parts }
}

function versionIn({ view, format }: SbomSource, released: ReleasedVersion): Promise<ShownVersion | undefined> {
  const { package: name, version } = format.grammar?.release?.(released.package) ?? released
  return view.version(name, version).catch(ignoreRefusal)
}
