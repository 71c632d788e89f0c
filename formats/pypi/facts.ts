/** What the core metadata of a distribution says. It is read when the first file of a version is published, and kept in the record. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionDependency, VersionFacts } from '../../protocol/format/facts.js'
import { decodeFacts, factsOf, fieldsIn, linksOf, readmeOr, spellingOf, textOr } from '../text/facts.js'
import { licenceIn } from './licence.js'
import type { CoreMetadata } from './metadata.js'
import { normalName } from './name.js'

export function facts({ meta }: Manifest): VersionFacts {
  const entry = fieldsIn(meta)
  return factsOf({ ...decodeFacts(entry), withdrawn: typeof entry.yanked === 'string' ? entry.yanked : undefined })
}

export function factsOfMetadata({ fields, description }: CoreMetadata): VersionFacts {
  const first = (name: string) => textOr(fields.get(name)?.[0])
  const urls = new Map(
    (fields.get('project-url') ?? []).map((value): [string, string] => {
      const comma = value.indexOf(',')
      return [value.slice(0, comma).trim().toLowerCase(), value.slice(comma + 1).trim()]
    }),
  )
  const url = (...labels: string[]) => labels.map((label) => urls.get(label)).find((one) => one !== undefined)
  const author = first('author-email') ?? first('author') ?? first('maintainer-email') ?? first('maintainer')
  return factsOf({
    name: spellingOf(first('name'), normalName(first('name') ?? '')),
    description: first('summary'),
    licence: licenceIn(fields),
    keywords: (first('keywords') ?? '').split(/[\s,]+/).filter(Boolean),
    authors: author === undefined ? [] : [author],
    links: linksOf({
      homepage: first('home-page') ?? url('homepage', 'home', 'home page'),
      source: url('source', 'source code', 'repository', 'github', 'code'),
      issues: url('issues', 'issue tracker', 'bug tracker', 'bug reports', 'tracker'),
      documentation: url('documentation', 'docs'),
    }),
    dependencies: (fields.get('requires-dist') ?? []).flatMap(dependencyOf),
    readme: readmeOr(description),
  })
}

/** What only an extra needs is optional. */
function dependencyOf(requirement: string): VersionDependency[] {
  const { name, range = '', marker = '' } = parseRequirement(requirement) ?? {}
  return name === undefined ? [] : [{ name, range, kind: /\bextra\b/.test(marker) ? 'optional' : 'runtime' }]
}

/** Reads a text such as `requests[socks] (>=2.0,<3) ; extra == "net"`. */
export function parseRequirement(text: string): { name: string; range: string; marker: string } | undefined {
  const [, name, written = '', marker = ''] =
    /^\s*([A-Za-z0-9][\w.-]*)\s*(?:\[[^\]]*\])?\s*([^;]*)(?:;(.*))?/s.exec(text) ?? []
  if (name === undefined) return undefined
  return { name: normalName(name), range: written.trim().replace(/^\((.*)\)$/s, '$1'), marker }
}
