/** What the entry of a version says about it. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { factsOf, linksOf } from '../text/facts.js'
import { readEntry } from './entry.js'

export function facts({ meta }: Manifest): VersionFacts {
  const { metadata } = readEntry(meta)
  if (!metadata) return {}
  const { description, license, tags, authors, homepage, repository, issues, documentation, dependencies } = metadata
  return factsOf({
    description: description ?? undefined,
    licence: joinLicences(license),
    keywords: tags,
    authors,
    links: linksOf({ homepage, source: repository, issues, documentation }),
    dependencies: Object.entries(dependencies).map(([name, range]) => ({
      name,
      range: range === '*' ? '' : range,
      kind: 'runtime',
    })),
  })
}

export function licenceOf(meta: string): string | undefined {
  return joinLicences(readEntry(meta).metadata?.license ?? [])
}

/** A collection lists the licences of its parts, so all of them apply. */
function joinLicences(licences: readonly string[]): string | undefined {
  const terms = licences.map((one) => (licences.length > 1 && / OR /.test(one) ? `(${one})` : one))
  return terms.join(' AND ') || undefined
}
