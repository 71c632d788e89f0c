/** The parts of one POM that decide about dependencies, as they are written: placeholders are not filled in, and nothing is inherited. */
import { Budget } from '../../protocol/reading/budget.js'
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
}

export interface PomModel {
  own: PomDependency
  parent: PomDependency | undefined
  properties: [name: string, value: string][]
  dependencies: PomDependency[]
  managed: PomDependency[]
}

const LIMITS = { dependencies: 10_000, properties: 10_000 }
const LONGEST_VALUE = 400

/** Profiles that are active by default count, and others do not. Throws `too_large`. */
export function modelOf(project: XmlNode): PomModel {
  const isActive = (profile: XmlNode) => childText(child(profile, 'activation'), 'activeByDefault') === 'true'
  const parts = [project, ...childrenNamed(child(project, 'profiles'), 'profile').filter(isActive)]
  const listed = (within: XmlNode | undefined) => childrenNamed(child(within, 'dependencies'), 'dependency')
  const properties = parts.flatMap((part) => child(part, 'properties')?.children ?? [])
  const dependencies = parts.flatMap(listed)
  const managed = parts.flatMap((part) => listed(child(part, 'dependencyManagement')))
  const budget = new Budget('The POM', LIMITS)
  budget.spend('properties', properties.length)
  budget.spend('dependencies', dependencies.length + managed.length)
  const parent = child(project, 'parent')
  return {
    own: dependencyIn(project),
    parent: parent && dependencyIn(parent),
    properties: properties.map(({ name, text }) => [name, text.trim().slice(0, LONGEST_VALUE)]),
    dependencies: dependencies.map(dependencyIn),
    managed: managed.map(dependencyIn),
  }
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
  }
}
