/**
 * DELETE of a file removes that file, and the version goes with its last one. Indexes stop listing a version that has lost its POM. DELETE
 * of a version's folder removes the whole version, which can be restored. Only the same bytes may be stored under a removed path again. A
 * group stops listing a plugin when its last version is removed.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import { isAttachment } from '../../protocol/format/attachment.js'
import type { PackageRecords, Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pluginVersion, readEntry, withoutPom } from './entry.js'
import { packageOfFolder } from './ivy-layout.js'
import { artifactAt, packageOfGroup } from './layout.js'
import { pluginSteps, readDescriptor } from './plugin.js'

export async function remove(call: RouteCall<{ path: string }>): Promise<Reply> {
  const { repository, params } = call
  call.target()
  const folder = params.path.replace(/\/$/, '')
  const slash = folder.lastIndexOf('/')
  const file = await repository.file(params.path)
  const name = file?.package ?? packageOfFolder(folder.slice(0, slash + 1)) ?? ''
  await changePackage(call, name, async () => {
    const steps = await (file ? fileSteps(repository, file) : folderSteps(repository, name, folder.slice(slash + 1)))
    if (steps.length === 0) throw new RegistryError('missing', `There is no ${params.path} in ${repository.key}`)
    return { steps }
  })
  return empty(204)
}

async function fileSteps(repository: Repository, { package: name, version, path }: FileRecord): Promise<Step[]> {
  const known = await repository.version(name, version)
  if (!known?.files.some((one) => one.path === path)) return []
  if (known.files.every((one) => one.path === path || isAttachment(one)))
    return versionSteps(repository, name, [version])
  const withdrawn: Step = { kind: 'withdraw', package: name, version, path }
  if (artifactAt(path)?.rest !== '.pom') return [withdrawn]
  return [withdrawn, { kind: 'amend', package: name, version, meta: withoutPom(known.meta) }]
}

async function folderSteps(repository: Repository, name: string, base: string): Promise<Step[]> {
  const versions: string[] = []
  for await (const { version, meta } of repository.versions(name))
    if (readEntry(meta)?.base === base) versions.push(version)
  return versions.length === 0 ? [] : versionSteps(repository, name, versions)
}

async function versionSteps(repository: Repository, name: string, versions: string[]): Promise<Step[]> {
  const gone = versions.map((version): Step => ({ kind: 'remove', package: name, version }))
  return [...gone, ...(await forgetPlugin(repository, name, versions))]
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
