/** Parses a POM. It must be valid and match the path that it is sent to. Facts about the artifact are kept (facts.ts). */

import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { child, childrenNamed, childText, parseXml, type XmlLimits, type XmlNode } from '../text/xml.js'
import { factsOfPom } from './facts.js'
import { type ArtifactPath, isSnapshot } from './layout.js'
import { POM_ENTITIES } from './pom-entities.js'

export interface Pom {
  packaging: string
  /** Facts about the artifact. */
  about: VersionFacts
  /** The parent, if the POM inherits its licences. */
  licensedBy?: VersionKey
}

/** In bytes. */
export const POM_LIMIT = 4 * 1024 * 1024
/** Maven reads all its XML in this way. Old POMs have the names of developers in Latin-1 without saying so. */
export const MAVEN_XML = { entities: POM_ENTITIES, replacesBadBytes: true }
const LIMITS: XmlLimits = { elements: 100_000, depth: 200, ...MAVEN_XML }

/** The root element of a POM. Throws `invalid`. */
export function readProject(bytes: Uint8Array): XmlNode {
  return parseXml(bytes, LIMITS, 'The POM')
}

/** Throws `invalid`. */
export function parsePom(bytes: Uint8Array, at: ArtifactPath): Pom {
  const project = readProject(bytes)
  if (project.name !== 'project') throw invalid(`The POM begins with <${project.name}>, not with <project>`)
  const parent = child(project, 'parent')
  const inherited = (field: string) => childText(project, field) ?? childText(parent, field)
  checkField('groupId', inherited('groupId'), at.group)
  // sbt also sends the POM of a plugin under its name without the versions of Scala and sbt.
  const plain = at.artifact.replace(/_\d[\d.]{0,9}_\d[\d.]{0,9}$/, '')
  checkField('artifactId', childText(project, 'artifactId'), at.artifact, plain)
  checkField('version', inherited('version'), ...(isSnapshot(at.base) ? [at.base, at.version] : [at.base]))
  return pomOf(project, at.base)
}

/** `base`: the version that the path names. Throws `invalid`. */
export function pomOf(project: XmlNode, base: string): Pom {
  const parent = child(project, 'parent')
  const pom = { packaging: childText(project, 'packaging') ?? 'jar', about: factsOfPom(project) }
  const [group, artifact, written] = ['groupId', 'artifactId', 'version'].map((field) => childText(parent, field))
  if (!group || !artifact || !written || childrenNamed(child(project, 'licenses'), 'license').length > 0) return pom
  // The modules of one build share a placeholder for their version.
  return {
    ...pom,
    licensedBy: { package: `${group}:${artifact}`, version: written.includes('${') ? base : written },
  }
}

/** Maven 3 deploys placeholders that are only filled in during a build ("${revision}") unchanged, so they cannot be compared. */
function checkField(field: string, found: string | undefined, ...expected: string[]): void {
  if (found === undefined) throw invalid(`The POM names no ${field}`)
  if (!found.includes('${') && !expected.includes(found))
    throw invalid(`The POM names the ${field} ${found.slice(0, 200)}, and its path ${expected[0] ?? ''}`)
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_pom' })
}
