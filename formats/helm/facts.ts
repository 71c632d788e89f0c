/** What a chart's metadata says about it. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { factsOf, fieldsIn, linksOf, objectsIn, personOf, textOr, textsIn } from '../text/facts.js'
import { isObject } from '../text/json.js'

export function hasChart({ meta }: Pick<Manifest, 'meta'>): boolean {
  return isObject(fieldsIn(meta).chart)
}

export function facts({ meta }: Manifest): VersionFacts {
  const { chart } = fieldsIn(meta)
  if (!isObject(chart)) return {}
  const annotations = isObject(chart.annotations) ? chart.annotations : {}
  return factsOf({
    description: textOr(chart.description),
    licence: textOr(annotations['artifacthub.io/license']),
    keywords: textsIn(chart.keywords),
    authors: objectsIn(chart.maintainers)
      .map(personOf)
      .filter((one) => one !== undefined),
    links: linksOf({ homepage: chart.home, source: textsIn(chart.sources)[0] }),
    dependencies: objectsIn(chart.dependencies).flatMap(({ name, version }) =>
      typeof name === 'string' ? [{ name, range: textOr(version) ?? '', kind: 'runtime' as const }] : [],
    ),
    deprecated: chart.deprecated === true ? '' : undefined,
  })
}
