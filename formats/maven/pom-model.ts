/** The parts of one POM that decide about dependencies, as they are written: placeholders are not filled in, and nothing is inherited. */
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { child, childrenNamed, childText, type XmlNode } from '../text/xml.js'

export interface PomDependency {
  group: string
  artifact: string
  /** This and the following fields are '' if the POM does not give them. */
  version: string
  type: string
  classifier: string
  scope: string
  optional: string
  /** The names of excluded artifacts, such as `org.example:*`, with spaces between them. */
  exclusions: string
}

export interface PomModel {
  own: PomDependency
  packaging: string
  parent: PomDependency | undefined
  properties: [name: string, value: string][]
  dependencies: PomDependency[]
  managed: PomDependency[]
}

const LIMITS = { dependencies: 10_000, properties: 10_000 }
const [LONGEST_VALUE, LONGEST_EXCLUSIONS] = [400, 2000]

/**
 * Profiles that are active by default count. The dependencies of a profile that the client's system may activate count as optional. The
 * target of a relocation counts as a dependency, because Maven fetches it instead. Throws `too_large`.
 */
export function modelOf(project: XmlNode): PomModel {
  const isActive = (profile: XmlNode) => childText(child(profile, 'activation'), 'activeByDefault') === 'true'
  const profiles = childrenNamed(child(project, 'profiles'), 'profile')
  const parts = [project, ...profiles.filter(isActive)]
  const conditional = profiles.filter((profile) => !isActive(profile) && dependsOnSystem(profile))
  const listed = (within: XmlNode | undefined) => childrenNamed(child(within, 'dependencies'), 'dependency')
  const properties = [...conditional, ...parts].flatMap((part) => child(part, 'properties')?.children ?? [])
  const dependencies = [
    ...relocationIn(project),
    ...parts.flatMap(listed).map(dependencyIn),
    ...conditional.flatMap(listed).map((one) => ({ ...dependencyIn(one), optional: 'true' })),
  ]
  const managed = parts.flatMap((part) => listed(child(part, 'dependencyManagement')))
  const budget = new Budget('The POM', LIMITS)
  budget.spend('properties', properties.length)
  budget.spend('dependencies', dependencies.length + managed.length)
  const parent = child(project, 'parent')
  return {
    own: dependencyIn(project),
    packaging: childText(project, 'packaging')?.slice(0, LONGEST_VALUE) ?? 'jar',
    parent: parent && dependencyIn(parent),
    properties: properties.map(({ name, text }) => [name, text.trim().slice(0, LONGEST_VALUE)]),
    dependencies,
    managed: managed.map(dependencyIn),
  }
}

/** A condition such as `!skip` holds wherever that property is not set. */
function dependsOnSystem(profile: XmlNode): boolean {
  const activation = child(profile, 'activation')
  const isNegated = (field: string) => childText(child(activation, 'property'), field)?.startsWith('!')
  return ['jdk', 'os', 'file'].some((name) => child(activation, name)) || ['name', 'value'].some(isNegated)
}

function relocationIn(project: XmlNode): PomDependency[] {
  const relocation = child(child(project, 'distributionManagement'), 'relocation')
  if (!relocation) return []
  const target = dependencyIn(relocation)
  const orOwn = (value: string, field: string) => value || `\${project.${field}}`
  const [group, artifact] = [orOwn(target.group, 'groupId'), orOwn(target.artifact, 'artifactId')]
  return [{ ...target, group, artifact, version: orOwn(target.version, 'version') }]
}

function dependencyIn(element: XmlNode): PomDependency {
  const text = (name: string) => childText(element, name)?.slice(0, LONGEST_VALUE) ?? ''
  return {
    group: text('groupId'),
    artifact: text('artifactId'),
    version: text('version'),
    type: text('type'),
    classifier: text('classifier'),
    scope: text('scope'),
    optional: text('optional'),
    exclusions: childrenNamed(child(element, 'exclusions'), 'exclusion')
      .map((one) => `${childText(one, 'groupId')}:${childText(one, 'artifactId')}`)
      .join(' ')
      .slice(0, LONGEST_EXCLUSIONS),
  }
}
