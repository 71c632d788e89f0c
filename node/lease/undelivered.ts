/**
 * Keeps the copies of a peer's changes that the primary takes no more, because a later change of the lease has overtaken them or the lease
 * was closed. That happens if the peer has lost its own entries, and then these may be the last bytes of an acknowledged publish. They
 * are not delivered out of order, where they could undo later changes. Each becomes a folder of ordinary files for the operator:
 *
 *     <folder>/<lease>-<number>/change.json     the entry, written last
 *                               <index>-<name>  each of its files
 *
 * A folder is reported until the operator deletes it. It is deleted here once the log has the same change, or the change was voided.
 */
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join, posix } from 'node:path'
import type { Step } from '../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { rowKey } from '../../protocol/contract/records/rows.js'
import { decodeEntry, type LeaseEntry } from '../../protocol/contract/wire/lease.js'
import { nameIn } from '../../protocol/registry/access/lease-author.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { syncFolder } from '../../protocol/stores/blobs/descriptor.js'
import { isVoided } from '../../protocol/stores/metadata/lease.js'
import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import type { Pending, PendingEntry } from './pending.js'
import { labelOf } from './withholding.js'

export interface UndeliveredCopiesParts {
  folder: string
  pending: Pick<Pending, 'entries' | 'isAccepted' | 'newestInLog' | 'logged' | 'disk'>
  state: Pick<MetadataState, 'access' | 'scope' | 'onChange'>
  /** True if this node holds the repository. */
  holds: (record: RepositoryRecord) => boolean
  onAlarm: (sentence: string) => void
}

const ENTRY_FILE = 'change.json'
const NAME_CHARACTERS = 200

export class UndeliveredCopies {
  readonly #parts: UndeliveredCopiesParts
  /** The keys are the names of the folders. */
  readonly #kept = new Map<string, LeaseEntry>()
  readonly #delivered = new WeakSet<PendingEntry>()
  /** The copies for which the alarm has said that they cannot be saved. */
  readonly #unsaved = new WeakSet<PendingEntry>()

  constructor(parts: UndeliveredCopiesParts) {
    this.#parts = parts
  }

  async start(): Promise<void> {
    const { folder, state, pending } = this.#parts
    state.onChange(({ lease }) => {
      const entry = lease && pending.entries.find((one) => one.lease === lease.id && one.number === lease.number)
      if (entry) this.noteDelivered(entry)
    })
    for (const name of existsSync(folder) ? await readdir(folder) : []) {
      // A folder without a readable entry was not finished, and its copy still waits.
      const entry = await readFile(join(folder, name, ENTRY_FILE))
        .then(decodeEntry)
        .catch(() => undefined)
      if (entry) this.#kept.set(name, entry)
    }
  }

  /** A sentence for the operator about each folder. */
  get reasons(): string[] {
    return [...this.#kept].map(([name, entry]) => sentenceFor(name, entry))
  }

  noteDelivered(entry: PendingEntry): void {
    this.#delivered.add(entry)
  }

  /** Called before an entry is dropped as delivered. False if it must stay, because it was not delivered and could not be saved. */
  async mayDrop(entry: PendingEntry): Promise<boolean> {
    const { pending, onAlarm } = this.#parts
    if (!entry.signed || !pending.isAccepted(entry) || this.#delivered.has(entry)) return true
    if ((await pending.newestInLog(entry)) === entry.number || (await this.#isNeedless(entry))) return true
    const name = `${fileName(entry.lease)}-${entry.number}`
    try {
      await this.#save(name, entry)
    } catch {
      if (!this.#unsaved.has(entry))
        onAlarm(`${sentenceFor(name, entry)}. That folder cannot be written yet: check the disk`)
      this.#unsaved.add(entry)
      return false
    }
    this.#kept.set(name, entry)
    onAlarm(sentenceFor(name, entry))
    return true
  }

  /** Forgets the folders that the operator has deleted, and deletes those that nobody needs. */
  async review(): Promise<void> {
    for (const [name, entry] of this.#kept) {
      const path = join(this.#parts.folder, name)
      if (existsSync(path) && !(await this.#isNeedless(entry))) continue
      await rm(path, { recursive: true, force: true })
      this.#kept.delete(name)
    }
  }

  /** A node that has continued from a baseline has not seen the changes one by one, so the rows are asked too. */
  async #isNeedless({ lease: id, scope, at, steps, files }: LeaseEntry): Promise<boolean> {
    const { state, pending, holds } = this.#parts
    const [lease, repository] = [state.access('lease', id), state.scope(scope)]
    if (!repository || !holds(repository)) return true
    if (lease && steps.some((step) => isVoided(lease, nameIn(step), at))) return true
    for (const { path, digest } of files)
      if ((await pending.logged.get(rowKey('file', scope, path)))?.digest !== digest) return false
    for (const step of steps) if (!(await this.#hasEffect(scope, step))) return false
    return true
  }

  async #hasEffect(scope: string, step: Step): Promise<boolean> {
    const { logged } = this.#parts.pending
    const version = (name: string) => logged.get(rowKey('version', scope, nameIn(step), name))
    switch (step.kind) {
      case 'publish':
        return (await version(step.manifest.version)) !== undefined
      case 'tag':
        return ((await logged.get(rowKey('tag', scope, step.package, step.tag)))?.version ?? null) === step.version
      case 'amend': {
        const row = step.version === null ? logged.get(rowKey('package', scope, step.package)) : version(step.version)
        return (await row)?.meta === step.meta
      }
      case 'remove':
      case 'restore': {
        const row = await version(step.version)
        return (row !== undefined && !row.removedAt) === (step.kind === 'restore')
      }
      case 'withdraw':
        return !(await version(step.version))?.files.some(({ path }) => path === step.path)
      default:
        return true
    }
  }

  async #save(name: string, { signed: _, ...entry }: PendingEntry): Promise<void> {
    const { folder, pending } = this.#parts
    const path = join(folder, name)
    await mkdir(path, { recursive: true, mode: 0o700 })
    for (const [index, file] of entry.files.entries()) {
      const target = join(path, `${index + 1}-${fileName(file.path)}`)
      try {
        await writeFile(target, (await pending.disk.open(file, entry.scope)).read(), { flush: true })
      } catch (error) {
        // A blob that is missing or damaged here does not come back by waiting.
        if (!(error instanceof RegistryError) || (error.kind !== 'corrupt' && error.code !== 'blob_missing'))
          throw error
        await rm(target, { force: true })
      }
    }
    await writeFile(join(path, ENTRY_FILE), JSON.stringify(entry), { flush: true })
    for (const one of [path, folder, join(folder, '..')]) await syncFolder(one)
  }
}

function fileName(path: string): string {
  return posix
    .basename(path)
    .replace(/[^\w.+~-]/g, '_')
    .slice(-NAME_CHARACTERS)
}

function sentenceFor(name: string, { by, lease, steps }: LeaseEntry): string {
  const what = `The change that ${by} made to ${steps[0] ? labelOf(steps[0]) : 'a package'} under lease ${lease}`
  const advice = 'If it is genuine and still needed, publish it again from there. Then delete that folder'
  return `${what} is missing at the primary, which takes this copy no more. This node keeps it in pending/undelivered/${name}. ${advice}`
}
