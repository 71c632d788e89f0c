/**
 * DELETE of a file or a version's folder: removes the whole version, since a version that lacks a file would only break builds. It can be
 * restored, and only the same bytes may be stored under its paths again. A group stops listing a plugin when its last version is removed.
 */
import { RegistryError } from '../../protocol/errors.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/kinds/change-package.js'
import type { Step } from '../../protocol/records/changes.js'
import type { FileRecord } from '../../protocol/records/packages.js'
import type { PackageRecords, Repository } from '../../protocol/repository.js'
import { pluginVersion, readEntry } from './entry.js'
import { artifactAt, packageAt, packageOfGroup } from './layout.js'
import { pluginSteps, readDescriptor } from './plugin.js'

export async function remove(call: RouteCall<{ path: string }>): Promise<Reply> {
  const { repository, params } = call
  call.target()
  const { name } = await versionsAt(repository, params.path)
  await changePackage(call, name, async () => {
    const { versions } = await versionsAt(repository, params.path)
    const gone = versions.map((version): Step => ({ kind: 'remove', package: name, version }))
    return { steps: [...gone, ...(await forgetPlugin(repository, name, versions))] }
  })
  return empty(204)
}

/** Throws `missing`. */
async function versionsAt(repository: Repository, path: string): Promise<{ name: string; versions: string[] }> {
  const file = await repository.file(path)
  if (file) return { name: file.package, versions: [file.version] }
  const folder = path.replace(/\/$/, '')
  const slash = folder.lastIndexOf('/')
  const [name, base] = [packageAt(folder.slice(0, Math.max(0, slash))), folder.slice(slash + 1)]
  const versions: string[] = []
  for await (const { version, meta } of repository.versions(name))
    if (readEntry(meta)?.base === base) versions.push(version)
  if (versions.length === 0) throw new RegistryError('missing', `There is no ${path} in ${repository.key}`)
  return { name, versions }
}

export function removedWith(repository: PackageRecords, file: FileRecord): Promise<Step[]> {
  return forgetPlugin(repository, file.package, [file.version])
}

/** The steps that list a restored plugin in its group again. */
export async function restoredWith(repository: Repository, file: FileRecord): Promise<Step[]> {
  const at = artifactAt(file.path)
  const jar = at && (await repository.target?.restorable(`${at.path.slice(0, -at.rest.length)}.jar`))
  const plugin = jar && (await readDescriptor(repository, jar, at).catch(ignoreMalformed))
  return plugin ? pluginSteps(repository, at, plugin, jar.publishedAt) : []
}

async function forgetPlugin(repository: PackageRecords, name: string, versions: string[]): Promise<Step[]> {
  const [group = '', artifact = ''] = name.split(':')
  const entry = { package: packageOfGroup(group), version: pluginVersion(artifact) }
  if (!(await repository.version(entry.package, entry.version))) return []
  const going = new Set(versions)
  for await (const { version, meta } of repository.versions(name)) if (readEntry(meta) && !going.has(version)) return []
  return [{ kind: 'amend', ...entry, meta: '{}' }]
}

/** A jar that nobody can read was accepted as it is, unless its POM said that it is a plugin. */
function ignoreMalformed(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.kind === 'invalid')) throw error
}
