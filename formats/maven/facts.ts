/** What a POM says about its artifact. It is read when the POM is deployed, and kept in the record. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionDependency, VersionFacts } from '../../protocol/format/facts.js'
import { normalLicence } from '../../protocol/runtime/licences/normal.js'
import { decodeFacts, factsOf, fieldsIn, linksOf, textOr } from '../text/facts.js'
import { childrenNamed, type XmlNode } from '../text/xml.js'

export function facts({ meta }: Manifest): VersionFacts {
  return decodeFacts(fieldsIn(meta))
}

/** `project`: the root element. Values that only a parent POM defines are left out. */
export function factsOfPom(project: XmlNode): VersionFacts {
  const filled = filler(project)
  const text = (element: XmlNode | undefined, name: string) => textOr(filled(textIn(element, name)))
  const scm = first(project, 'scm')
  const licences = childrenNamed(first(project, 'licenses'), 'license').map((one) =>
    licenceOf(text(one, 'name'), text(one, 'url')),
  )
  const people = childrenNamed(first(project, 'developers'), 'developer').map(
    (one) => text(one, 'name') ?? text(one, 'id'),
  )
  return factsOf({
    description: text(project, 'description')?.replace(/\s+/g, ' ') ?? text(project, 'name'),
    licence: textOr(licences.filter((one) => one !== undefined).join(' OR ')),
    authors: people.filter((one) => one !== undefined),
    links: linksOf({
      homepage: text(project, 'url'),
      source: text(scm, 'url') ?? text(scm, 'connection'),
      issues: text(first(project, 'issueManagement'), 'url'),
    }),
    dependencies: childrenNamed(first(project, 'dependencies'), 'dependency').flatMap((one) => {
      const [group, artifact] = [text(one, 'groupId'), text(one, 'artifactId')]
      if (group === undefined || artifact === undefined) return []
      const kind = kindOf(text(one, 'scope'), text(one, 'optional'))
      return [{ name: `${group}:${artifact}`, range: text(one, 'version') ?? '', kind }]
    }),
  })
}

/** The address of the text counts where it says more than the name. */
export function licenceOf(name: string | undefined, url: string | undefined): string | undefined {
  const [named, linked] = [normalLicence(name), normalLicence(url)]
  const isExact = named !== undefined && !named.startsWith('LicenseRef-')
  return isExact || linked === undefined ? (name ?? url) : linked
}

export function kindOf(scope: string | undefined, optional: string | undefined): VersionDependency['kind'] {
  if (scope === 'test') return 'development'
  if (scope === 'provided') return 'peer'
  return optional === 'true' ? 'optional' : 'runtime'
}

/** Replaces `${name}` by what the POM itself says. The result is undefined if something remains. */
function filler(project: XmlNode): (value: string | undefined) => string | undefined {
  const values = new Map((first(project, 'properties')?.children ?? []).map(({ name, text }) => [name, text.trim()]))
  const parent = first(project, 'parent')
  for (const field of ['groupId', 'artifactId', 'version']) {
    const value = textIn(project, field) ?? textIn(parent, field)
    if (value !== undefined) for (const prefix of ['project.', 'pom.']) values.set(prefix + field, value)
  }
  return (value) => {
    const filled = value === undefined ? undefined : withValues(value, values)
    return filled?.includes('${') ? undefined : filled
  }
}

/** Replaces each `${name}` that has a value. A property may refer to others. */
export function withValues(text: string, values: ReadonlyMap<string, string>): string {
  let filled = text
  for (let i = 0; i < 5 && filled.includes('${'); i++)
    filled = filled.replace(/\$\{([\w.-]+)\}/g, (all, name: string) => values.get(name) ?? all).slice(0, 10_000)
  return filled
}

function first(element: XmlNode | undefined, name: string): XmlNode | undefined {
  return element?.children.find((one) => one.name === name)
}

function textIn(element: XmlNode | undefined, name: string): string | undefined {
  return first(element, name)?.text.trim() || undefined
}
