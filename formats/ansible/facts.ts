/** What the entry or a file of a version says about it. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { ArrivedUpstreamFile } from '../../protocol/format/arrived-file.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { factsOf, linksOf, textsIn } from '../text/facts.js'
import { isObject, parseLongJson } from '../text/json.js'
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

/** Blocks by licence must also hold for a version that the listing does not describe yet. */
export async function factsIn({ path, entry, read }: ArrivedUpstreamFile): Promise<VersionFacts> {
  const isDescription = path.endsWith('.json')
  const bytes = await (isDescription ? read(path) : entry(/^(?:\.\/)?MANIFEST\.json$/))
  const document = bytes && (await parseLongJson(bytes, 'The description of the collection'))
  const info = isObject(document) && document[isDescription ? 'metadata' : 'collection_info']
  const licence = isObject(info) ? joinLicences(textsIn([info.license].flat())) : undefined
  return licence === undefined ? {} : { licence }
}

export function licenceOf(meta: string): string | undefined {
  return joinLicences(readEntry(meta).metadata?.license ?? [])
}

/** A collection lists the licences of its parts, so all of them apply. */
function joinLicences(licences: readonly string[]): string | undefined {
  const terms = licences.map((one) => (licences.length > 1 && / OR /.test(one) ? `(${one})` : one))
  return terms.join(' AND ') || undefined
}
