/**
 * Keeps the repositories of an import from being more public than their source, or than an administrator has left them. A repository is
 * closed when its source turns private. An administrator may open it afterwards, and only an administrator does.
 */
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { urlOf } from './connect.js'
import { Journal } from './journal.js'
import type { ImportParts } from './parts.js'
import { type ImportPlan, type PlannedRepository, wantedIn } from './plan.js'
import type { SourceRepository } from './source.js'

type VisibilityParts = Pick<ImportParts, 'pool' | 'metadata'>

interface StoredVisibility {
  atSource: [name: string, isPublic: boolean][]
  opened: string[]
}

export interface ClosedRepositories {
  /** Sentences for the administrator, by the repository's name at the source. */
  notes: Map<string, string>
  /** Why nothing of these repositories may be copied, by their names at the source. */
  withheld: Map<string, string>
}

/** What an import remembers about visibility. */
export class ImportVisibility {
  readonly #parts: VisibilityParts
  readonly #name: string
  /** Whether the source's repositories were public when the import last followed them, by name. */
  readonly #atSource: Map<string, boolean>
  /** The scopes of the repositories that the import has seen public here. */
  readonly #opened: Set<string>

  private constructor(parts: VisibilityParts, name: string, { atSource, opened }: StoredVisibility) {
    this.#parts = parts
    this.#name = name
    this.#atSource = new Map(atSource)
    this.#opened = new Set(opened)
  }

  static async of(parts: VisibilityParts, name: string): Promise<ImportVisibility> {
    const { rows } = await parts.pool.query<{ visibility: string | null }>(
      'select visibility from import where name = $1',
      [name],
    )
    const text = rows[0]?.visibility
    return new ImportVisibility(
      parts,
      name,
      text ? (JSON.parse(text) as StoredVisibility) : { atSource: [], opened: [] },
    )
  }

  /** Remembers what a plan found. If that plan is edited to open a private repository, the administrator has meant it. */
  async notePlanned(repositories: readonly SourceRepository[], earlier: readonly PlannedRepository[]): Promise<void> {
    const planned = new Map(earlier.map((one) => [one.from, one.public]))
    for (const { name, settings } of repositories)
      if (settings?.public !== undefined && !this.#atSource.has(name))
        this.#atSource.set(name, planned.get(name) ?? settings.public)
    await this.#save()
  }

  /** Remembers the repositories that are public here, or that the plan has made public. Call it for a plan that was applied. */
  async noteApplied(plan: ImportPlan): Promise<void> {
    for (const { key, public: isPlanned } of wantedIn(plan)) {
      const record = this.#parts.metadata.repository(key)
      if (record && (record.public || isPlanned)) this.#opened.add(record.scope)
    }
    await this.#save()
  }

  /** Whether somebody has closed a repository that was public. No plan opens it again. */
  wasClosed(record: RepositoryRecord): boolean {
    return !record.public && this.#opened.has(record.scope)
  }

  /** Why a new plan must not repeat the `public: true` of an applied entry. undefined: it may. */
  whyPrivate(planned: PlannedRepository, source: SourceRepository): string | undefined {
    if (!planned.public) return undefined
    const record = this.#parts.metadata.repository(planned.key)
    if (this.#hasTurnedPrivate(planned, source)) return 'It has become private at the source'
    if (!record || record.public) return undefined
    return source.settings?.public === false ? 'It is private at the source and here' : 'It is private here'
  }

  /**
   * Closes the repositories whose sources have turned private. A repository that the import did not create keeps its settings, so nothing
   * is copied into it while it is public.
   */
  async follow(
    { repositories }: Pick<ImportParts, 'repositories'>,
    plan: ImportPlan,
    offered: ReadonlyMap<string, SourceRepository>,
    by: string,
  ): Promise<ClosedRepositories> {
    await this.noteApplied(plan)
    const created = await Journal.createdBy(this.#parts, plan.name)
    const closed: ClosedRepositories = { notes: new Map(), withheld: new Map() }
    for (const planned of wantedIn(plan)) {
      const { from, key } = planned
      const [source, record] = [offered.get(from), this.#parts.metadata.repository(key)]
      if (!record) continue
      // A registry leaves out of its list what the import's account may not read.
      const isHidden = !source && urlOf(plan.source.address) !== undefined && this.#atSource.get(from) === true
      const isClosing = record.public && (isHidden || (source && this.#hasTurnedPrivate(planned, source)))
      const event = isHidden ? 'The source no longer shows it' : 'It has become private at the source'
      const opening = command`cairn repo update ${key} --public`
      if (isClosing && !created.has(record.scope)) {
        const advice = `Close ${key}, or skip ${from} in the plan`
        closed.withheld.set(from, `${event}. Nothing is copied, since ${key} is public and was here before. ${advice}`)
        continue
      }
      if (isClosing) {
        await repositories.update(key, { public: false }, by)
        closed.notes.set(from, `${event}, so ${key} was made private. To open it again: ${opening}`)
      } else if (planned.public && !record.public && created.has(record.scope))
        closed.notes.set(
          from,
          `${key} was closed, and stays private although the plan says public. To open it: ${opening}`,
        )
      const isPublic = isHidden ? false : source?.settings?.public
      if (isPublic !== undefined) this.#atSource.set(from, isPublic)
    }
    await this.#save()
    return closed
  }

  /** For a plan that was made elsewhere, its own setting is taken as the source's earlier state. */
  #hasTurnedPrivate(planned: PlannedRepository, { settings }: SourceRepository): boolean {
    return settings?.public === false && (this.#atSource.get(planned.from) ?? planned.public === true)
  }

  async #save(): Promise<void> {
    const stored: StoredVisibility = { atSource: [...this.#atSource], opened: [...this.#opened] }
    await this.#parts.pool.query('update import set visibility = $2 where name = $1', [
      this.#name,
      JSON.stringify(stored),
    ])
  }
}
