/** Reads the XML documents of a deploy behind the door (protocol/runtime/reading): POMs, descriptors of plugins, and maven-metadata.xml. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { child, childText, parseXml, type XmlNode } from '../text/xml.js'
import type { ArtifactPath } from './layout.js'
import { MAVEN_XML, POM_LIMIT, parsePom, pomOf, readProject } from './pom.js'
import { modelOf } from './pom-model.js'

export const DESCRIPTOR_LIMIT = 8 * 1024 * 1024
const DESCRIPTOR = "The jar's META-INF/maven/plugin.xml"
const LIMITS = { elements: 400_000, depth: 20 }
const IN_PLACE_BYTES = 128 * 1024

export const readPom = reader({
  module: new URL('./pom.reader.js', import.meta.url),
  what: 'The POM',
  mostBytes: POM_LIMIT,
  inPlaceBytes: IN_PLACE_BYTES,
  read: (bytes: Buffer, at: ArtifactPath) => parsePom(bytes, at),
})

export const readMirroredPom = reader({
  module: new URL('./pom.reader.js', import.meta.url),
  what: "The upstream's POM",
  mostBytes: POM_LIMIT,
  inPlaceBytes: IN_PLACE_BYTES,
  read: (bytes: Buffer, base: string) => pomOf(readProject(bytes), base),
})

export const readPomModel = reader({
  module: new URL('./pom.reader.js', import.meta.url),
  what: 'The stored POM',
  mostBytes: POM_LIMIT,
  inPlaceBytes: IN_PLACE_BYTES,
  read: (bytes: Buffer, _: undefined) => modelOf(readProject(bytes)),
})

export const readCoordinates = reader({
  module: new URL('./pom.reader.js', import.meta.url),
  what: 'The uploaded POM',
  mostBytes: POM_LIMIT,
  inPlaceBytes: IN_PLACE_BYTES,
  read(bytes: Buffer, _: undefined) {
    const project = readProject(bytes)
    const inherited = (field: string) => childText(project, field) ?? childText(child(project, 'parent'), field)
    return { group: inherited('groupId'), artifact: childText(project, 'artifactId'), version: inherited('version') }
  },
})

export const readPluginXml = reader({
  module: new URL('./pom.reader.js', import.meta.url),
  what: DESCRIPTOR,
  mostBytes: DESCRIPTOR_LIMIT,
  inPlaceBytes: IN_PLACE_BYTES,
  read(bytes: Buffer, _: undefined) {
    const plugin = parseXml(bytes, { ...LIMITS, depth: 100, ...MAVEN_XML }, DESCRIPTOR)
    const [groupId, artifactId, goalPrefix, name] = ['groupId', 'artifactId', 'goalPrefix', 'name'].map((field) =>
      childText(plugin, field),
    )
    return { groupId, artifactId, goalPrefix, name }
  },
})

export const readNamedVersions = reader({
  module: new URL('./pom.reader.js', import.meta.url),
  what: 'The metadata',
  mostBytes: POM_LIMIT,
  inPlaceBytes: IN_PLACE_BYTES,
  read: (bytes: Buffer, _: undefined) => versionsIn(bytes),
})

/** The releases, and the builds of snapshots. */
function versionsIn(document: Uint8Array): string[] {
  try {
    const versioning = child(parseXml(document, LIMITS), 'versioning')
    const releases = texts(child(versioning, 'versions'))
    const builds = child(versioning, 'snapshotVersions')?.children.flatMap((one) => texts(one)) ?? []
    return [...releases, ...builds]
  } catch (error) {
    if (error instanceof RegistryError) return []
    throw error
  }
}

function texts(element: XmlNode | undefined): string[] {
  return element?.children.map(({ text }) => text.trim()) ?? []
}
