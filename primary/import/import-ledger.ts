/**
 * The ledger that one imported file is published through, whatever its format. It keeps three promises: what was published here is never
 * replaced or removed, a file that is recorded already is not recorded again, and a version gets its marks in the same commit as its file.
 * What the import itself has written follows the source, whatever the repository's rules against overwriting say.
 */

import type { Change, Position, Step } from '../../protocol/contract/records/changes.js'
import type { Digest, PackageFile } from '../../protocol/contract/records/files.js'
import type { Manifest, VersionKey } from '../../protocol/contract/records/packages.js'
import type { Properties } from '../../protocol/contract/records/properties.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Ledger, Proposal } from '../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { ImportedRecords } from './imported-records.js'
import { WAIVED, waivedAfter, withProperties } from './properties.js'

export interface ImportLedgerParts {
  ledger: Ledger
  metadata: Metadata
  scope: string
  records: ImportedRecords
  imported: NonNullable<Change['imported']>
}

/** The file that is being published. */
export interface MarkedFile {
  name: string
  digest: Digest
  properties: Properties
  /** The source has replaced a file that was copied before. */
  replaces: boolean
  /** ISO 8601: when the source got the file, if it tells that. */
  publishedAt?: string | undefined
}

export class ImportLedger implements Ledger {
  /** Reasons for which a client's publish would have been refused. */
  readonly waived = new Set<string>()
  /** Further notes for the report. */
  readonly notes = new Set<string>()
  /** The paths that the file's bytes were recorded under. */
  readonly paths: string[] = []
  /** Whether a tag was not moved, because it was set here. */
  hasKeptTag = false
  readonly #parts: ImportLedgerParts
  readonly #file: MarkedFile | undefined

  constructor(parts: ImportLedgerParts, file?: MarkedFile) {
    this.#parts = parts
    this.#file = file
  }

  async commit(proposal: Proposal): Promise<Position> {
    const { ledger, metadata, imported } = this.#parts
    const allowed: Step[] = []
    for (const step of proposal.steps) allowed.push(...(await this.#allowed(step)))
    if (allowed.length === 0) return metadata.head
    const own = { ...proposal, steps: await this.#marked(allowed), imported }
    const overwriting = { ...own, redeploy: true }
    const position = await ledger.commit(this.#file?.replaces ? overwriting : own).catch(async (error: unknown) => {
      const isTaken = error instanceof RegistryError && error.code === 'path_taken'
      if (isTaken && (await this.#followsOwnRemoval(allowed))) return ledger.commit(overwriting)
      throw error
    })
    for (const step of allowed) this.paths.push(...this.#ownFiles(step).map(({ path }) => path))
    return position
  }

  usage(...scopes: string[]): Promise<number> {
    return this.#parts.ledger.usage(...scopes)
  }

  async recount(): Promise<void> {
    await this.#parts.ledger.recount?.()
  }

  /** Returns the step, or the part of it that is allowed. Throws `conflict`. */
  async #allowed(step: Step): Promise<Step[]> {
    const { metadata, scope } = this.#parts
    switch (step.kind) {
      case 'publish':
        return this.#allowedPublish(step)
      case 'add':
        await this.#requireImported(await this.#replaced(step.files))
        return [{ ...step, files: step.files.map((file) => this.#dated(file)) }]
      case 'remove':
        await this.#requireImported((await metadata.version(scope, step.package, step.version))?.files ?? [])
        return [step]
      case 'withdraw':
        await this.#requireImported([step])
        return [step]
      case 'tag':
        return (await this.#mayMove(step.package, step.tag, step.version)) ? [step] : []
      default:
        return [step]
    }
  }

  /** A file that joins a version keeps the date that it has at the source, so that retention judges it by that. */
  #dated(file: PackageFile): PackageFile {
    const addedAt = this.#file?.publishedAt
    return addedAt === undefined || 'offered' in file ? file : { addedAt, ...file }
  }

  async #allowedPublish(step: Step & { kind: 'publish' }): Promise<Step[]> {
    const { package: name, version, files } = step.manifest
    const before = await this.#parts.metadata.version(this.#parts.scope, name, version)
    if (before && files.length > 0 && files.every((file) => before.files.some((one) => isSame(one, file)))) return []
    await this.#requireImported([...(before?.files ?? []), ...(await this.#replaced(files))])
    const tags: string[] = []
    for (const tag of step.tags ?? []) if (await this.#mayMove(name, tag, version)) tags.push(tag)
    return [step.tags ? { ...step, tags } : step]
  }

  /** Whether the steps give other bytes only to paths that the import has removed, as the source did before it got them again. */
  async #followsOwnRemoval(steps: readonly Step[]): Promise<boolean> {
    const files = steps.flatMap(filesIn)
    return (await this.#replaced(files)).length === 0 && this.#parts.records.hasFiles(files.map(({ path }) => path))
  }

  async #replaced(files: readonly PackageFile[]): Promise<PackageFile[]> {
    const { metadata, scope } = this.#parts
    const present = await Promise.all(files.map(({ path }) => metadata.file(scope, path)))
    return files.filter((file, i) => present[i] && !isSame(present[i], file))
  }

  async #requireImported(files: readonly { path: string }[]): Promise<void> {
    const [first] = files
    if (!first || (await this.#parts.records.hasFiles(files.map(({ path }) => path)))) return
    throw new RegistryError('conflict', `${first.path} was published here, and an import never changes that`, {
      code: 'published_here',
    })
  }

  async #mayMove(name: string, tag: string, version: string | null): Promise<boolean> {
    const { metadata, scope, records } = this.#parts
    const present = (await metadata.tag(scope, name, tag)) ?? null
    if (present === version) return false
    if (present === null || (await records.hasTag(name, tag))) return true
    this.hasKeptTag = true
    this.notes.add(`The tag ${tag} was set here, and stays on ${present}`)
    return false
  }

  async #marked(steps: Step[]): Promise<Step[]> {
    const { name = '', properties = {} } = this.#file ?? {}
    if (this.waived.size === 0 && Object.keys(properties).length === 0) return steps
    const marked = (meta: string) =>
      withProperties(
        meta,
        this.waived.size === 0 ? properties : { ...properties, [WAIVED]: waivedAfter(meta, name, this.waived) },
      )
    const step = steps.findLast((one) => this.#ownFiles(one).length > 0)
    if (step?.kind === 'publish') {
      const manifest: Manifest = { ...step.manifest, meta: marked(step.manifest.meta) }
      return steps.map((one) => (one === step ? { ...step, manifest } : one))
    }
    if (step?.kind !== 'add') return steps
    const meta = marked(await this.#metaAfter(steps, step))
    return [...steps, { kind: 'amend', package: step.package, version: step.version, meta }]
  }

  async #metaAfter(steps: readonly Step[], { package: name, version }: VersionKey): Promise<string> {
    const amend = steps.findLast((one) => one.kind === 'amend' && one.package === name && one.version === version)
    if (amend?.kind === 'amend') return amend.meta
    return (await this.#parts.metadata.version(this.#parts.scope, name, version))?.meta ?? ''
  }

  #ownFiles(step: Step): PackageFile[] {
    return filesIn(step).filter((file) => 'digest' in file && file.digest === this.#file?.digest)
  }
}

function filesIn(step: Step): PackageFile[] {
  return step.kind === 'publish' ? step.manifest.files : step.kind === 'add' ? step.files : []
}

function isSame(a: PackageFile, b: PackageFile): boolean {
  return a.path === b.path && 'digest' in a && 'digest' in b && a.digest === b.digest
}
