/**
 * Reads uv.lock, poetry.lock and pylock.toml (PEP 751). Each package is a table that lists its files.
 *
 *     uv       [[package]]  source = { registry = "…" }  sdist = { url = "…", hash = "sha256:…" }  wheels = [{ … }]
 *     Poetry   [[package]]  files = [{ file = "…", hash = "sha256:…" }]      or all of them under [metadata.files]
 *     PEP 751  [[packages]] sdist = { name = "…", hashes = { sha256 = "…" } }  wheels = [{ … }]
 */

import { emptyContent, type LockContent, type LockedFile, withoutVersion } from '../../../protocol/format/lock-file.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Budget } from '../../../protocol/runtime/reading/budget.js'
import { parseToml, type TomlTable, tableAt, tablesAt, textAt } from '../../text/toml.js'
import { normalName } from '../name.js'
import { normalVersion } from '../version.js'

export function readTomlLock(source: string): LockContent {
  const document = parseToml(source, 'The lock file')
  const older = tableAt(tableAt(document, 'metadata'), 'files')
  const packages = [...tablesAt(document, 'package'), ...tablesAt(document, 'packages')]
  if (packages.length === 0 && !document.has('metadata') && !/^(?:lock-)?version\b/m.test(source))
    throw new RegistryError('invalid', 'The lock file is none of uv, Poetry or PEP 751')
  const content = emptyContent()
  // In Poetry's older layout, any number of packages can name one list of files.
  const budget = new Budget('The lock file', { 'files of versions': 250_000 })
  for (const table of packages) {
    const [name, version] = [textAt(table, 'name') ?? '', textAt(table, 'version') ?? '']
    const origin = originOf(table)
    if (origin === 'project') continue
    if (origin !== 'index') content.elsewhere.push(`${name} (${origin})`)
    else if (version === '') content.unchecked.push(withoutVersion(name))
    else {
      const listed = filesOf(table)
      const shared = older.get(name)
      budget.spend('files of versions', listed.length || (Array.isArray(shared) ? shared.length : 0))
      const files = listed.length > 0 ? listed : tablesAt(older, name).flatMap(fileOf)
      content.locked.push({ package: normalName(name), version: normalVersion(version) ?? version, files })
    }
  }
  return content
}

/** Returns 'index', 'project' for parts of the project itself, or another source of the package. */
function originOf(table: TomlTable): string {
  const source = tableAt(table, 'source')
  // In Poetry's format, every type except this one is a separate source.
  const type = textAt(source, 'type')
  if (type !== undefined) return type === 'legacy' ? 'index' : (textAt(source, 'url') ?? type)
  for (const own of ['virtual', 'editable', 'directory']) if (source.has(own)) return 'project'
  for (const other of ['git', 'url', 'path']) if (source.has(other)) return textAt(source, other) ?? other
  for (const other of ['vcs', 'directory', 'archive'])
    if (table.has(other)) return textAt(tableAt(table, other), 'url') ?? textAt(tableAt(table, other), 'path') ?? other
  return 'index'
}

function filesOf(table: TomlTable): LockedFile[] {
  const sdist = table.has('sdist') ? [tableAt(table, 'sdist')] : []
  return [...sdist, ...tablesAt(table, 'wheels'), ...tablesAt(table, 'files')].flatMap(fileOf)
}

function fileOf(table: TomlTable): LockedFile[] {
  const address = textAt(table, 'url') ?? textAt(table, 'path') ?? ''
  const name = textAt(table, 'file') ?? textAt(table, 'name') ?? lastOf(address)
  const sum = textAt(table, 'hash') ?? strongest(tableAt(table, 'hashes'))
  return name === '' ? [] : [{ name, sums: sum === undefined ? [] : [sum.toLowerCase()] }]
}

function strongest(hashes: TomlTable): string | undefined {
  const algorithm = ['sha256', 'sha512', 'sha384', 'sha1', 'md5'].find((each) => hashes.has(each))
  return algorithm && `${algorithm}:${textAt(hashes, algorithm)}`
}

function lastOf(address: string): string {
  const path = address.replace(/[?#].*/s, '')
  const name = path.slice(path.lastIndexOf('/') + 1)
  try {
    return decodeURIComponent(name)
  } catch {
    return name
  }
}
