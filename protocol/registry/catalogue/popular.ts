/** The packages that were downloaded most often. Sums are kept for whole packages, so repositories that a principal sees in part are left out. */

import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { type CatalogueEntry, readEntry } from './entry.js'
import type { ListParts } from './list.js'
import { mayRefuse } from './refused.js'
import { CatalogueView, describeKnown } from './view.js'

export interface PopularParts extends ListParts {
  metadata: Pick<Metadata, 'repositories'>
}

export interface PopularPackage {
  record: RepositoryRecord
  entry: CatalogueEntry
  downloads: number
}

/** Some of the packages that are looked at have no version that may be used. */
const SPARE = 20

export async function popularPackages(
  parts: PopularParts,
  principal: Principal,
  limit: number,
): Promise<PopularPackage[]> {
  const { metadata, gate, catalogue, packageUses, formats } = parts
  const whole = metadata
    .repositories()
    .filter((one) => one.type !== 'virtual' && gate.maySeeMetadataBelow(principal, one, ''))
  const usable = whole.filter(({ format }) => formats.some(({ name }) => name === format))
  const records = new Map(usable.map((record) => [record.scope, record]))
  const page = { by: 'downloads', isDescending: true, prefix: '', after: undefined, limit: limit + SPARE } as const
  const found: PopularPackage[] = []
  for (const { scope, name, downloads } of (await packageUses?.sorted([...records.keys()], page)) ?? []) {
    const record = records.get(scope)
    if (!record || downloads === 0 || found.length === limit) break
    const view = CatalogueView.ofStored(parts, record, principal)
    const known = mayRefuse(view.repository)
      ? await describeKnown(view, name)
      : { texts: await catalogue.texts.find(scope, name), refusal: undefined }
    if (known?.texts !== undefined && !known.refusal) found.push({ record, entry: readEntry(known.texts), downloads })
  }
  return found
}
