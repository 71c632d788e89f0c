/**
 * Generates maven-metadata.xml from the records, so that concurrent deploys lose nothing. The metadata describes an artifact (its
 * versions), a snapshot version (its builds), or a group (its plugins). An artifact and a group with the same folder share one file.
 */

import type { Package } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RenderedIndex } from '../../protocol/format/route.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { escapeXml } from '../text/xml.js'
import { announced, announcedBases, type DescribedVersion } from './announced.js'
import { isPluginVersion, type PluginEntry, readEntry, readPlugin, readVersioning, type Versioning } from './entry.js'
import { buildVersion, isForIvy, isInIvyLayout, isSnapshot, packageAt, snapshotAt, splitRest } from './layout.js'
import { buildsOf, fileSuffixes, type SnapshotBuild } from './snapshot.js'
import { sortVersions } from './version-order.js'

export type MetadataDocument = RenderedIndex & { body: string }

export interface MetadataOf {
  /** The package whose changes make the document outdated. */
  package: string
  /** Distinguishes documents that differ although the package is unchanged. */
  variant: string
  render: () => Promise<RenderedIndex | undefined>
}

/** `folder`: see `metadataFolder`. */
export async function metadataOf(repository: Repository, folder: string): Promise<MetadataOf> {
  const snapshot = snapshotAt(folder)
  const name = packageAt(snapshot?.folder ?? folder)
  if (snapshot) return { package: name, variant: folder, render: () => renderSnapshot(repository, name, snapshot.base) }
  const group = await groupOf(repository, name)
  return {
    package: name,
    variant: group ? `${folder} ${group.stamp}` : folder,
    render: () => renderFolder(group?.repository ?? repository, name),
  }
}

/**
 * The repository to read a group's plugins from. In a virtual repository, that is the merged view of all members, because each plugin is a
 * package of its own and the group is not a package. Returns undefined when the name is that of an artifact, or when some members cannot be
 * reached.
 */
async function groupOf(
  repository: Repository,
  name: string,
): Promise<{ repository: Repository; stamp: string } | undefined> {
  const merged = repository.virtual?.merged()
  if (!merged || !(await hasOnlyPlugins(repository, name))) return undefined
  try {
    return { repository: merged, stamp: await merged.stamp(name) }
  } catch (error) {
    if (error instanceof RegistryError && (error.kind === 'unavailable' || error.kind === 'upstream')) return undefined
    throw error
  }
}

async function hasOnlyPlugins(repository: Repository, name: string): Promise<boolean> {
  let isKnown = false
  for await (const { version } of repository.versions(name)) {
    if (!isPluginVersion(version)) return false
    isKnown = true
  }
  return isKnown
}

async function renderFolder(repository: Repository, name: string): Promise<RenderedIndex | undefined> {
  const known = await repository.package(name)
  if (!known) return undefined
  const described: DescribedVersion[] = []
  const plugins: PluginEntry[] = []
  for await (const { meta, files } of repository.versions(name)) {
    const entry = readEntry(meta)
    if (entry?.packaging !== undefined && isForMaven({ version: { files }, entry }))
      described.push({ version: { files }, entry })
    const plugin = readPlugin(meta)
    // When two members have a plugin for the same prefix, the first member wins, as for packages.
    if (plugin && !plugins.some(({ prefix }) => prefix === plugin.prefix)) plugins.push(plugin)
  }
  const versions = new Set(described.map(({ entry }) => entry.base))
  if (versions.size + plugins.length === 0) return undefined
  // The newest versions according to an upstream are used unchanged, unless other members add versions that it does not know.
  const members = (await repository.virtual?.answering(name)) ?? []
  const said = members.length > 1 ? undefined : readVersioning(known.meta)
  const list = said ? [...versions] : sortVersions(versions)
  if (!said) plugins.sort((a, b) => (a.artifactId < b.artifactId ? -1 : 1))
  const parts = [
    ...(versions.size === 0
      ? []
      : [coordinates(name), versioning(list, newestOf(announcedBases(described), said), known)]),
    ...(plugins.length === 0 ? [] : [pluginList(plugins)]),
  ]
  return renderDocument(parts, known)
}

async function renderSnapshot(repository: Repository, name: string, base: string): Promise<RenderedIndex | undefined> {
  const known = await repository.package(name)
  const builds = announced((await buildsOf(repository, name, base)).filter(isForMaven))
  // Old clients and Gradle look for all files in this one build, and request its POM first.
  const newest = builds.find(({ entry }) => entry.packaging !== '') ?? builds[0]
  if (!known || !newest) return undefined
  const { timestamp, number } = newest.build
  const latest = `${element('timestamp', timestamp)}${element('buildNumber', String(number))}`
  const body = `<snapshot>${latest}</snapshot>${element('lastUpdated', timestamp.replace('.', ''))}<snapshotVersions>${snapshotVersions(base, builds)}</snapshotVersions>`
  return renderDocument([coordinates(name), element('version', base), `<versioning>${body}</versioning>`], known)
}

/** Maven cannot use a version that was published only for Ivy. */
function isForMaven({ version, entry }: DescribedVersion): boolean {
  return entry.packaging !== '' || !version.files.some(({ path }) => isForIvy(path))
}

/** Lists the newest build for each combination of classifier and extension. `builds`: newest first. */
function snapshotVersions(base: string, builds: SnapshotBuild[]): string {
  const rows = new Map<string, string>()
  for (const { version, build } of builds) {
    for (const rest of fileSuffixes(version)) {
      if (rows.has(rest) || isInIvyLayout({ rest })) continue
      const { classifier, extension } = splitRest(rest)
      const updated = element('updated', build.timestamp.replace('.', ''))
      const kind = `${optional('classifier', classifier || undefined)}${element('extension', extension)}`
      rows.set(
        rest,
        `<snapshotVersion>${kind}${element('value', buildVersion(base, build))}${updated}</snapshotVersion>`,
      )
    }
  }
  return [...rows.values()].join('')
}

/** The versions that the upstream stated, except those that may not be used here. */
function newestOf(versions: ReadonlySet<string>, said: Versioning | undefined): Versioning {
  const sorted = sortVersions(versions)
  const newest = { latest: sorted.at(-1), release: sorted.findLast((version) => !isSnapshot(version)) }
  if (!said) return newest
  const choose = (name: keyof Versioning) => {
    const version = said[name]
    return version === undefined || versions.has(version) ? version : newest[name]
  }
  return { latest: choose('latest'), release: choose('release') }
}

function versioning(versions: string[], { latest, release }: Versioning, { modified }: Package): string {
  const list = versions.map((version) => element('version', version)).join('')
  const updated = element('lastUpdated', modified.replace(/\D/g, '').slice(0, 14))
  return `<versioning>${optional('latest', latest)}${optional('release', release)}<versions>${list}</versions>${updated}</versioning>`
}

function pluginList(plugins: PluginEntry[]): string {
  const rows = plugins.map(
    ({ name, prefix, artifactId }) =>
      `<plugin>${element('name', name)}${element('prefix', prefix)}${element('artifactId', artifactId)}</plugin>`,
  )
  return `<plugins>${rows.join('')}</plugins>`
}

export function coordinates(name: string): string {
  const colon = name.indexOf(':')
  return element('groupId', name.slice(0, colon)) + element('artifactId', name.slice(colon + 1))
}

export function element(name: string, text: string): string {
  return `<${name}>${escapeXml(text)}</${name}>`
}

export function optional(name: string, text: string | undefined): string {
  return text === undefined ? '' : element(name, text)
}

export function renderDocument(parts: string[], { modified }: Pick<Package, 'modified'>): MetadataDocument {
  // One element per line is easier to read, and costs almost nothing after compression.
  const lines = parts.join('').replace(/(<\/[^<>]+>|<[a-z]\w*>(?=<))/gi, '$1\n')
  const body = `<?xml version="1.0" encoding="UTF-8"?>\n<metadata modelVersion="1.1.0">\n${lines}</metadata>\n`
  return { contentType: 'application/xml', body, modified }
}
