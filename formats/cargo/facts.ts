/** What an index line says about a version. The description is that of the newest version, because the registry keeps one for the crate. */

import type { Manifest, Package } from '../../protocol/contract/records/packages.js'
import type { VersionDependency, VersionFacts } from '../../protocol/format/facts.js'
import { factsOf, fieldsIn, linksOf, objectsIn, readmeOr, spellingOf, textOr, textsIn } from '../text/facts.js'
import { isObject, type JsonObject } from '../text/json.js'
import { idOf } from './name.js'

export function facts({ meta, package: recorded }: Manifest, notes: Pick<Package, 'meta'> | undefined): VersionFacts {
  const line = fieldsIn(meta)
  const { about } = fieldsIn(notes?.meta ?? '')
  const { description, license, homepage, repository, documentation, keywords, readme } = isObject(about) ? about : {}
  return factsOf({
    name: spellingOf(line.name, recorded),
    description: textOr(description),
    licence: textOr(line.license) ?? textOr(license),
    keywords: textsIn(keywords),
    links: linksOf({ homepage, source: repository, documentation }),
    dependencies: objectsIn(line.deps).flatMap(dependencyOf),
    withdrawn: line.yanked === true ? '' : undefined,
    readme: readmeOr(readme),
  })
}

function dependencyOf({ name, package: renamed, req, kind, optional }: JsonObject): VersionDependency[] {
  // `name` is the name in the code of the crate, if that is another one.
  const crate = textOr(renamed) ?? textOr(name)
  if (crate === undefined) return []
  const kinds = { dev: 'development', build: 'build' } as const
  const of = kind === 'dev' || kind === 'build' ? kinds[kind] : optional === true ? 'optional' : 'runtime'
  return [{ name: idOf(crate), range: textOr(req) ?? '', kind: of }]
}
