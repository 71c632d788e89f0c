/**
 * Finds the prefix that selects a plugin on the command line ("mvn hello:greet") in the descriptor in its jar. The prefix is recorded with
 * the plugin's group, where Maven looks it up.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readDirectory, type ZipLimits } from '../archive/zip.js'
import { checkHeaders, readEntry } from '../archive/zip-content.js'
import { quoted } from '../text/quoted.js'
import { type PluginEntry, pluginVersion, readPlugin } from './entry.js'
import { type ArtifactPath, packageOfGroup } from './layout.js'
import { DESCRIPTOR_LIMIT, readPluginXml } from './pom.reader.js'

export const PLUGIN = 'maven-plugin'
const DESCRIPTOR = 'META-INF/maven/plugin.xml'
/** Only one entry is unpacked, so the limits are loose: the stated sizes of the others do not matter. */
const ZIP_LIMITS: ZipLimits = {
  directory: 16 * 1024 * 1024,
  entries: 60_000,
  name: 4096,
  bytes: 64 * 1024 ** 3,
  ratio: 1000,
  ratioFrom: 64 * 1024 ** 3,
}

/**
 * Returns undefined when the jar does not describe a plugin. Throws `invalid` when the descriptor is broken or describes another plugin.
 */
export async function readDescriptor(
  repository: Repository,
  jar: RecordedFile,
  { group, artifact }: ArtifactPath,
): Promise<PluginEntry | undefined> {
  const bytes = await repository.open(jar)
  const entries = await readDirectory(bytes, ZIP_LIMITS)
  await checkHeaders(bytes, entries)
  const found = entries.find(({ name }) => name === DESCRIPTOR)
  if (!found) return undefined
  const plugin = await readPluginXml(await readEntry(bytes, found, DESCRIPTOR_LIMIT), undefined, {
    client: repository.key,
  })
  for (const [field, expected] of [
    ['groupId', group],
    ['artifactId', artifact],
  ] as const) {
    const said = plugin[field]
    if (said !== undefined && said !== expected)
      throw invalid(`The jar's ${DESCRIPTOR} names the ${field} ${said.slice(0, 200)}, and its path ${expected}`)
  }
  const prefix = plugin.goalPrefix ?? usualPrefix(artifact)
  if (!/^[\w.-]{1,100}$/.test(prefix)) throw invalid(`${quoted(prefix)} is no plugin prefix`)
  return { prefix, artifactId: artifact, name: (plugin.name ?? artifact).slice(0, 500) }
}

/** The steps that list the plugin in its group. Empty when it is already listed. */
export async function pluginSteps(
  repository: Repository,
  { group, artifact }: ArtifactPath,
  plugin: PluginEntry,
  publishedAt: string,
): Promise<Step[]> {
  const [name, version, meta] = [packageOfGroup(group), pluginVersion(artifact), JSON.stringify(plugin)]
  const before = await repository.version(name, version)
  if (!before) return [{ kind: 'publish', manifest: { package: name, version, files: [], meta, publishedAt } }]
  const known = readPlugin(before.meta)
  const isSame = known?.prefix === plugin.prefix && known.name === plugin.name
  return isSame ? [] : [{ kind: 'amend', package: name, version, meta }]
}

/** Maven's own rule: the prefix of both maven-hello-plugin and hello-maven-plugin is "hello". */
function usualPrefix(artifact: string): string {
  if (artifact === 'maven-plugin-plugin') return 'plugin'
  return artifact.replace(/-?maven-?/, '').replace(/-?plugin-?/, '')
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_plugin' })
}
