/** Reads Chart.lock, and finds the archive of each locked chart, together with what a pull from the OCI registry needs. */

import type { LockContent, LockedVersion, LockSupport, NeededFile } from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isDigest } from '../oci/digest.js'
import { lock as images } from '../oci/lock.js'
import { isYamlObject, parseYaml } from '../text/yaml.js'
import { listedChart } from './entry.js'
import { archivePath } from './name.js'
import { tagOf } from './version.js'

export const lock: LockSupport = {
  names: 'Chart.lock, requirements.lock',
  files: [{ name: /(?:Chart|requirements)\.lock/, read: readChartLock }],
  find,
}

function readChartLock(source: string): LockContent {
  const document = parseYaml(source, 'The lock file')
  const dependencies = isYamlObject(document) ? (document.dependencies ?? []) : undefined
  if (!Array.isArray(dependencies)) throw new RegistryError('invalid', "The lock file is not one of Helm's")
  const content: LockContent = { locked: [], elsewhere: [] }
  for (const each of dependencies) {
    const { name, version, repository } = isYamlObject(each) ? each : {}
    if (typeof name !== 'string' || typeof version !== 'string')
      throw new RegistryError('invalid', 'The lock file has a dependency without a name or version')
    // Charts in a folder beside the chart, or inside it, come from no repository.
    const isLocal = typeof repository !== 'string' || repository === '' || repository.startsWith('file:')
    if (isLocal) content.elsewhere.push(`${name} (${repository || 'charts/'})`)
    else content.locked.push({ package: name, version, files: [] })
  }
  return content
}

async function find(
  repository: Repository,
  { package: name, version }: LockedVersion,
): Promise<NeededFile[] | undefined> {
  for await (const record of repository.versions(name)) {
    const chart = listedChart(record)
    if (chart?.version !== version) continue
    const path = archivePath(chart)
    const archive = { name: path, path, sums: [] }
    if (!isDigest(record.version)) return [archive]
    return [archive, ...((await images.find(repository, { ...record, files: [] })) ?? [])]
  }
  // Throws the reason if a rule forbids the version.
  await repository.version(name, (await repository.tag(name, tagOf(version))) ?? version)
  return undefined
}
