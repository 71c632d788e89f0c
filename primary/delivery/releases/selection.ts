/**
 * Finds the versions that people name for a release, within one stage:
 *
 *     npm-dev/web@1.4.0     images-dev/shop:1.4     files-dev/docs/manual.pdf     pkg:npm/web@1.4.0     web@1.4.0
 */

import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { packageUrl } from '../../../protocol/format/purl.js'
import { inFull, readPackage } from '../../../protocol/registry/catalogue/reader.js'
import { retainable } from '../../../protocol/registry/retention/retention.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { isAdmitted } from '../../packages/admission/versions.js'
import type { StageRepository } from './stage-repository.js'

export interface SelectedVersion {
  repository: StageRepository
  record: VersionRecord
}

type SeesFile = (repository: RepositoryRecord, path: string) => boolean

const PACKAGE_URL = /^(pkg:[^/]+\/)([^@?#]+)(?:@([^?#]+))?(?:[?#].*)?$/

/** The first segment of a reference, which may be the key of a repository; undefined for a package URL. */
export function repositoryIn(reference: string): string | undefined {
  return reference.startsWith('pkg:') ? undefined : reference.split('/', 1)[0]
}

export class VersionSelection {
  readonly #repositories: readonly StageRepository[]
  readonly #metadata: Pick<Metadata, 'names'>
  readonly #sees: SeesFile

  /** `repositories`: those of the stage. */
  constructor(repositories: readonly StageRepository[], metadata: Pick<Metadata, 'names'>, sees: SeesFile) {
    this.#sees = sees
    this.#repositories = repositories
    this.#metadata = metadata
  }

  /**
   * undefined: there is no such version that the reader may see. Layers and other parts of versions cannot be named. Throws `invalid` if
   * a reference without a repository fits several.
   */
  async find(reference: string): Promise<SelectedVersion | undefined> {
    const key = repositoryIn(reference)
    const named = this.#repositories.find(({ record, format }) =>
      key === undefined ? reference.startsWith(packageUrl(format, NO_PACKAGE)) : record.key === key,
    )
    if (key === undefined) return named && this.#selected(named, await this.#byUrl(named, reference))
    if (named) return this.#selected(named, await byText(named, reference.slice(key.length + 1)))
    const tried = await Promise.all(
      this.#repositories.map(async (one) => this.#selected(one, await byText(one, reference))),
    )
    const found = tried.filter((one) => one !== undefined)
    if (found.length <= 1) return found[0]
    const choices = found.map(({ repository }) => `${repository.record.key}/${reference}`)
    throw new RegistryError('invalid', `${reference} is in several repositories; write ${choices.join(' or ')}`)
  }

  #selected(repository: StageRepository, record: VersionRecord | undefined): SelectedVersion | undefined {
    if (!record || record.files.length === 0 || !isAdmitted(repository.format, record)) return undefined
    return record.files.every(({ path }) => this.#sees(repository.record, path)) ? { repository, record } : undefined
  }

  /** Package URLs spell some names in their own way, so a name that is not found is compared with those of all packages. */
  async #byUrl(repository: StageRepository, url: string): Promise<VersionRecord | undefined> {
    const [, type = '', path = '', encoded = ''] = PACKAGE_URL.exec(url) ?? []
    const [name, version] = [decoded(path), decoded(encoded)]
    const direct = await byName(repository, name, version)
    if (direct) return direct
    const found: VersionRecord[] = []
    for await (const other of this.#metadata.names(repository.record.scope)) {
      const isMeant = decoded(packageUrl(repository.format, { package: other, version: '' })) === type + name
      const record = isMeant ? await byName(repository, other, version) : undefined
      if (record) found.push(record)
    }
    if (found.length > 1)
      throw new RegistryError(
        'invalid',
        `${url} fits several packages; name it as ${repository.record.key}/NAME@VERSION`,
      )
    return found[0]
  }
}

const NO_PACKAGE = { package: '', version: '' }

async function byText(repository: StageRepository, text: string): Promise<VersionRecord | undefined> {
  for (const separator of ['@', ':']) {
    const at = text.lastIndexOf(separator)
    const found = at > 0 ? await byName(repository, text.slice(0, at), text.slice(at + 1)) : undefined
    if (found) return found
  }
  const file = await repository.recorded.file(text)
  return file && repository.version(file)
}

/** `given`: a version, as it is recorded or as people write it, or a tag. A version that has revisions means its newest one. */
async function byName(repository: StageRepository, name: string, given: string): Promise<VersionRecord | undefined> {
  const { format, recorded } = repository
  const revisions = format.grammar?.revisions?.({ package: name, version: given })
  if (revisions !== undefined) return (await retainable(format, recorded, revisions))?.versions.at(-1)?.record
  const exact = await recorded.version(name, given)
  if (exact) return exact
  const tagged = await recorded.tag(name, given)
  if (tagged !== undefined) return recorded.version(name, tagged)
  const { versions = [] } = (await readPackage(format, recorded, name)) ?? {}
  const found = versions.findLast(({ label }) => label === given)
  return found && (await inFull(recorded, found)).record
}

function decoded(text: string): string {
  try {
    const plain = decodeURIComponent(text)
    return plain.includes('\0') ? '' : plain
  } catch {
    return ''
  }
}
