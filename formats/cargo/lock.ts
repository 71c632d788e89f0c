/**
 * Reads Cargo.lock, and finds the .crate file of each locked version. Crates of the workspace itself have no source there and are skipped.
 */

import {
  emptyContent,
  type LockContent,
  type LockedVersion,
  type LockSupport,
  type NeededFile,
  withoutVersion,
} from '../../protocol/format/lock-file.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { parseToml, tableAt, tablesAt, textAt } from '../text/toml.js'
import { findVersion } from './known.js'

export const lock: LockSupport = {
  names: 'Cargo.lock',
  files: [{ name: /[Cc]argo.*\.lock/, read: readCargoLock }],
  find,
}

const REGISTRY = /^(?:registry|sparse)\+/

function readCargoLock(source: string): LockContent {
  const document = parseToml(source, 'The lock file')
  // Cargo before 1.41 put all checksums into this table.
  const older = tableAt(document, 'metadata')
  const packages = tablesAt(document, 'package')
  if (packages.length === 0) throw new RegistryError('invalid', "The lock file is not one of cargo's")
  const content = emptyContent()
  for (const table of packages) {
    const [name = '', version = '', from = ''] = ['name', 'version', 'source'].map((key) => textAt(table, key))
    if (from === '') continue
    const sum = textAt(table, 'checksum') ?? textAt(older, `checksum ${name} ${version} (${from})`)
    if (!REGISTRY.test(from)) content.elsewhere.push(`${name} (${from})`)
    else if (version === '') content.unchecked.push(withoutVersion(name))
    else content.locked.push({ package: name.toLowerCase(), version, files: [{ sums: sum ? [`sha256:${sum}`] : [] }] })
  }
  return content
}

async function find(
  repository: Repository,
  { package: name, version, files }: LockedVersion,
): Promise<NeededFile[] | undefined> {
  const path = (await findVersion(repository, name, version))?.entry.files[0]?.path
  return path === undefined ? undefined : [{ name: path, path, sums: files[0]?.sums ?? [] }]
}
