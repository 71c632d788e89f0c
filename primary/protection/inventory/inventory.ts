/**
 * The inventory: what is inside the stored versions, images and packages alike, and what could not be examined. Who-uses, advisories,
 * promotions and SBOMs all ask here. It decides no access to versions: callers pass only those that their reader may see.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { versionFiles } from '../../packages/repositories/version-files.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import { isOnlyDescribed } from './described-only.js'
import { type ChosenFiles, chooseFiles } from './file-choice.js'
import type { PackageInImage } from './image-inventory.js'
import type { LayerStore } from './layer-store.js'
import { type PackageNaming, withNames } from './naming.js'
import { InventoryQueue, type InventoryQueueParts } from './queue.js'
import { readVersion, type VersionInventory, type VersionInventoryParts } from './version-inventory.js'

export interface InventoryOptions {
  /** Reads what has not been read yet, and waits at most this long for all versions together. The reading goes on afterwards. */
  readWithinMs?: number | undefined
  /** The principal that will see the answer. Jars are then identified only by files that it may see. Absent: by all files. */
  reader?: Principal | undefined
}

/** The versions of one repository whose inventory is incomplete. */
export interface InventoryBacklog {
  scope: string
  /** Versions that have not been read yet. With reading off, these are all versions. */
  waiting: number
  /** Versions that were read, and have gaps. */
  notWhole: number
}

export interface IncompleteVersion extends SubjectKey {
  /** The display name, and the path of one file for access checks. */
  shown: Pick<SubjectKey, 'package' | 'version'>
  path: string
  gaps: Gap[]
}

export interface InventoryParts extends Omit<InventoryQueueParts, 'onAdded'>, VersionInventoryParts {
  metadata: VersionInventoryParts['metadata']
  recorded: VersionInventoryParts['recorded']
  pool: pg.Pool
  layers: LayerStore
  /** False if the operator has switched reading off. */
  isOn: boolean
}

const NOT_YET = 'The contents have not been read yet'
const OFF = 'The contents are not read, because CAIRN_READ_IMAGES is off'

const BRIEF_WAIT_MS = 2_000

export class Inventory {
  readonly queue: InventoryQueue
  readonly #parts: InventoryParts
  readonly #listeners: ((keys: string[]) => void)[] = []

  constructor(parts: InventoryParts) {
    this.#parts = parts
    const onAdded = (keys: string[]): void => {
      for (const listener of this.#listeners) listener(keys)
    }
    this.queue = new InventoryQueue({ ...parts, onAdded })
  }

  get isOn(): boolean {
    return this.#parts.isOn
  }

  /** The contents of single blobs, by digest. */
  get layers(): LayerStore {
    return this.#parts.layers
  }

  /**
   * One answer for each version, in the same order. `scope` is that of a hosted or remote repository, or of a snapshot. An index has the
   * packages and gaps of its images. A package is not listed as its own content.
   */
  async of(versions: readonly SubjectKey[], options: InventoryOptions = {}): Promise<VersionInventory[]> {
    const { isOn, ending } = this.#parts
    const { readWithinMs, reader } = options
    const patience = isOn && readWithinMs !== undefined ? deadline(readWithinMs, ending) : AbortSignal.abort()
    const unread = isOn ? NOT_YET : OFF
    const answers: VersionInventory[] = []
    for (const version of versions) answers.push(await readVersion(this.#parts, version, { patience, unread, reader }))
    return answers
  }

  /** The files that `of` reads for a version that is no image. */
  filesOf(repository: RepositoryRecord, format: Format, version: VersionRecord): Promise<ChosenFiles> {
    return chooseFiles(this.#parts, repository, format, version)
  }

  /** Whether a version of a remote repository has stored files, but none with its code. */
  async isOnlyDescribed(key: SubjectKey): Promise<boolean> {
    const { metadata, formats, recorded } = this.#parts
    const repository = metadata.scope(key.scope)
    const format = formats.find(({ name }) => name === repository?.format)
    if (repository?.type !== 'remote' || !format?.grammar?.roleOf) return false
    const [found] = await versionFiles(this.#parts, { repository, format }, [key])
    return isOnlyDescribed(format, recorded(repository).held(), found?.stored.map(({ file }) => file) ?? [])
  }

  /** Names the packages of blobs that the caller has combined itself, as `of` does. */
  named(packages: readonly PackageInImage[], reader: Principal): Promise<(PackageInImage & PackageNaming)[]> {
    return withNames(this.#parts, packages, reader)
  }

  /** One query. Repositories whose versions were all read whole are left out. It lags behind publishes by a few seconds. */
  async backlog(): Promise<InventoryBacklog[]> {
    const { rows } = await this.#parts.pool.query<InventoryBacklog>(
      `select scope, (count(*) - count(problem))::int as waiting, count(problem)::int as "notWhole"
       from unread_image group by scope`,
    )
    return rows
  }

  /** The first versions of some repositories that wait or have gaps. Those with gaps come first. */
  async incomplete(scopes: readonly string[], limit: number): Promise<IncompleteVersion[]> {
    const { rows } = await this.#parts.pool.query<SubjectKey & { details: string; gaps: string | null }>(
      `select scope, package, version, details, gaps from unread_image where scope = any($1)
       order by problem is null, scope, package, version limit $2`,
      [scopes, limit],
    )
    const waiting: Gap[] = [{ kind: 'unread', reason: this.isOn ? NOT_YET : OFF }]
    return rows.map(({ details, gaps, ...key }) => ({
      ...key,
      ...(JSON.parse(details) as Pick<IncompleteVersion, 'shown' | 'path'>),
      gaps: gaps === null ? waiting : (JSON.parse(gaps) as Gap[]),
    }))
  }

  /** Queues everything that was stored so far. `backlog`, `incomplete` and the rows of who-uses are then up to date. */
  catchUp(): Promise<void> {
    return this.queue.follower.catchUp()
  }

  /** Like `catchUp`, for a request that cannot wait long. Returns false if the newest versions may still be missing from the backlog. */
  catchUpBriefly(): Promise<boolean> {
    const caughtUp = this.catchUp().then(
      () => true,
      () => false,
    )
    return Promise.race([caughtUp, delay(BRIEF_WAIT_MS, false, { ref: false })])
  }

  /** The listener gets the keys (`packageKey`) of packages that were just found inside something. */
  onAdded(listener: (keys: string[]) => void): void {
    this.#listeners.push(listener)
  }
}
