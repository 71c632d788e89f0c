/** Lock files of npm, pnpm and Yarn. To install a version that one of them names, a client needs its tarball. */
import type { LockedVersion, LockSupport, NeededFile } from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { readPackageLock } from './lock/package-lock.js'
import { readPnpmLock } from './lock/pnpm-lock.js'
import { readYarnLock } from './lock/yarn-lock.js'
import { recordedVersion, tarballPath } from './name.js'

export const lock: LockSupport = {
  names: 'package-lock.json, npm-shrinkwrap.json, pnpm-lock.yaml, yarn.lock',
  files: [
    { name: /(?:package-lock|npm-shrinkwrap).*\.json/, read: readPackageLock },
    { name: /pnpm-lock.*\.yaml/, read: readPnpmLock },
    { name: /yarn.*\.lock/, read: readYarnLock },
  ],
  find,
}

async function find(
  repository: Repository,
  { package: name, version: written, files }: LockedVersion,
): Promise<NeededFile[] | undefined> {
  const version = recordedVersion(written) ?? written
  if (!(await repository.version(name, version))) return undefined
  const path = tarballPath(name, version)
  return [{ name: path, path, sums: files[0]?.sums ?? [] }]
}
