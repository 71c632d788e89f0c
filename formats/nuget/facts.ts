/** What a catalog entry says about a version. */

import type { Manifest, Package } from '../../protocol/contract/records/packages.js'
import type { VersionDependency, VersionFacts } from '../../protocol/format/facts.js'
import { factsOf, fieldsIn, linksOf, spellingOf, textOr, textsIn } from '../text/facts.js'
import { isObject, type JsonObject } from '../text/json.js'
import { licenceIn, readFields } from './entry.js'
import { idOf } from './name.js'

export function facts({ meta, package: recorded }: Manifest, notes: Pick<Package, 'meta'> | undefined): VersionFacts {
  const kept = fieldsIn(meta)
  const { tags, dependencyGroups, packageTypes: _, ...entry } = readFields(kept)
  const { deprecation, listed, projectUrl, repository } = entry
  // Each framework has a group of its own, and many dependencies are in several of them.
  const dependencies = new Map<string, VersionDependency>()
  for (const { id, range } of dependencyGroups.flatMap((group) => group.dependencies))
    if (id !== '' && !dependencies.has(idOf(id))) dependencies.set(idOf(id), { name: idOf(id), range, kind: 'runtime' })
  const authors = textOr(entry.authors)
  const description = textOr(entry.description) ?? textOr(entry.summary)
  return factsOf({
    name: spellingOf(entry.id, recorded),
    description,
    licence: textOr(licenceIn(kept)),
    keywords: tags,
    authors: authors === undefined ? [] : [authors],
    links: linksOf({ homepage: projectUrl, source: isObject(repository) ? repository.url : repository }),
    dependencies: [...dependencies.values()],
    deprecated: isObject(deprecation) ? (textOr(deprecation.message) ?? '') : undefined,
    withdrawn: listed === false ? '' : undefined,
    platforms: [...new Set(dependencyGroups.map(({ targetFramework }) => targetFramework))].filter(
      (one) => one !== undefined,
    ),
    labels: labelsIn(fieldsIn(notes?.meta ?? '')).filter((label) => label !== `description=${description}`),
  })
}

/** What the notes on the package (notes.ts) say about all its listed versions, and about the newest one. */
function labelsIn({ kinds, types, title, authors, description }: JsonObject): string[] {
  const fields = { kind: kinds, type: types, title: [title], author: [authors], description: [description] }
  return Object.entries(fields).flatMap(([name, texts]) => textsIn(texts).map((text) => `${name}=${text}`))
}
