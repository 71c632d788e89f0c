/**
 * Reads requirements.yml as a lock file. Ansible has no other, so only the collections that it pins can be checked, and their dependencies
 * only if it pins those too.
 */
import { emptyContent, type LockContent, type LockSupport, withoutVersion } from '../../protocol/format/lock-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { stringIn } from '../text/json.js'
import { isYamlObject, parseYaml, type YamlObject, type YamlValue } from '../text/yaml.js'
import { readEntry } from './entry.js'
import { archivePath, descriptionPath, isName } from './names.js'
import { pinned } from './requirement.js'

export const lock: LockSupport = {
  names: 'requirements.yml',
  files: [{ name: /requirements\.ya?ml/, read: readRequirements }],
  async find(repository, { package: name, version }) {
    const record = await repository.version(name, version)
    if (!record) return undefined
    const descriptions = readEntry(record.meta).metadata ? [] : [descriptionPath(name, version)]
    return [archivePath(name, version), ...descriptions].map((path) => ({ name: path, path, sums: [] }))
  },
}

function readRequirements(text: string): LockContent {
  const document = parseYaml(text, 'The requirements file')
  // A plain list is the older form, which has only roles.
  const sections = Array.isArray(document) ? { roles: document } : document
  if (!isYamlObject(sections) || !('collections' in sections || 'roles' in sections)) throw notRequirements()
  const content = emptyContent()
  for (const role of entriesIn(sections.roles)) content.elsewhere.push(stringIn(role.name ?? role.src ?? role.include))
  for (const entry of entriesIn(sections.collections)) {
    const name = stringIn(entry.name ?? entry.source)
    if (name === '') throw notRequirements()
    const version = pinned(stringIn(entry.version))
    if ((entry.type ?? 'galaxy') !== 'galaxy' || !isName(name)) content.elsewhere.push(name)
    else if (version === undefined) content.unchecked.push(withoutVersion(name))
    else content.locked.push({ package: name, version, files: [] })
  }
  return content
}

/** An entry that is a text is a name. */
function entriesIn(section: YamlValue | undefined): YamlObject[] {
  if (section === undefined || section === null) return []
  if (!Array.isArray(section)) throw notRequirements()
  return section.map((entry) => (isYamlObject(entry) ? entry : { name: entry }))
}

function notRequirements(): RegistryError {
  return new RegistryError(
    'invalid',
    'The requirements file must have a list "collections" or "roles", whose entries have names',
  )
}
