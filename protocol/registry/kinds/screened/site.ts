/**
 * The mirror of a download site behind its rules (format/download-site.ts). A moving path whose newest bytes are withheld stays with the
 * last allowed ones, as the tag of an image does. A file is also refused if it is blocked under its original path, or by another repository.
 */
import type { FileRecord } from '../../../contract/records/packages.js'
import { type DownloadSite, isIndexKind } from '../../../format/download-site.js'
import type { Grammar } from '../../../format/grammar.js'
import { earlierStates, isMutable } from '../../../format/moving-paths.js'
import { errorOf, type JudgedVersion, type ReasonSource, type VersionRefusal } from '../../../format/reason.js'
import type { SingleRepository } from '../../../format/repository.js'
import type { Screen } from '../../../format/screen.js'
import { RegistryError } from '../../../runtime/errors.js'
import type { Arrival } from '../../../stores/arrival.js'
import { isOutage } from '../checks.js'
import { RuleScreen } from './rule-screen.js'
import { ScreenedRepository } from './screened.js'

export interface SiteParts {
  site: DownloadSite
  reasons: ReasonSource
  grammar: Grammar
  nowMs: () => number
  /** undefined: no repository blocks anything. */
  elsewhere: OtherBlocks | undefined
}

/** What other repositories say about a file of the one with this scope (serving/other-blocks.ts). */
export interface OtherBlocks {
  onAddress(scope: string, url: URL): Promise<VersionRefusal | undefined>
  onBytes(scope: string, file: FileRecord): Promise<VersionRefusal | undefined>
}

type FoundAtPath = FileRecord | Arrival | undefined

export class ScreenedSite extends ScreenedRepository {
  override readonly screen: Screen
  readonly #inner: SingleRepository
  readonly #parts: SiteParts

  constructor(inner: SingleRepository, parts: SiteParts) {
    const { site, reasons, grammar, nowMs } = parts
    const roleOf: Grammar['roleOf'] = (path) => (site.kindOf(path) === 'pointer' ? 'pointer' : undefined)
    const own = { ...grammar, roleOf }
    super(inner, reasons, own, nowMs)
    const blocks = (file: FileRecord) => this.#blocks(file)
    this.#inner = inner
    this.#parts = parts
    this.screen = new (class extends RuleScreen {
      override blocks = blocks
    })(inner, reasons, own, nowMs)
  }

  protected override over(inner: SingleRepository): ScreenedSite {
    return new ScreenedSite(inner, this.#parts)
  }

  protected override async judgedFile(path: string): Promise<FoundAtPath> {
    const { site } = this.#parts
    const names = [...new Set([site.askedPath(path), path])]
    if (names.some((name) => this.rules.reserves(name))) return undefined
    for (const name of names) this.rules.refuse(byName(name))
    refuse(await this.#refusalOfAddress(path), path)
    try {
      return await this.#unlessBlockedElsewhere(await super.judgedFile(path))
    } catch (error) {
      const moves = isMutable(this.record, { upstream: { site: () => site } }, path)
      const allowed = isRefusal(error) && moves ? await this.#lastAllowed(path) : undefined
      if (!allowed) throw error
      return { ...allowed, path }
    }
  }

  async #blocks(file: FileRecord): Promise<boolean> {
    const refusal = (await this.#refusalOfAddress(file.package)) ?? (await this.#refusalOfState(file.package, file))
    return refusal !== undefined && (refusal.rule !== 'cooldown' || refusal.isFrozen === true)
  }

  async #refusalOfAddress(path: string): Promise<VersionRefusal | undefined> {
    const { site, elsewhere } = this.#parts
    const request = elsewhere && site.requestFor(path)
    return request && elsewhere.onAddress(this.record.scope, request.url)
  }

  /** A file that is arriving is judged before its readers get its end. */
  async #unlessBlockedElsewhere(found: FoundAtPath): Promise<FoundAtPath> {
    if (!found || !this.#parts.elsewhere) return found
    const check = async (file: FileRecord) => refuse(await this.#refusalOfCopies(file), file.path)
    if (!('digest' in found)) found.endAfter(check)
    const file = 'digest' in found ? found : await found.begun()
    if (file) await check(file)
    return file ?? found
  }

  async #refusalOfCopies(file: FileRecord): Promise<VersionRefusal | undefined> {
    const { site, elsewhere } = this.#parts
    const { meta = '' } = (await this.#inner.recorded(file.package, file.version)) ?? {}
    const original = site.originalPath(meta)
    const refusal = original === undefined ? undefined : this.rules.judge(byName(original))
    if (refusal?.rule === 'blocked')
      return { ...refusal, reason: `is another name of a blocked file: ${refusal.reason}` }
    return elsewhere?.onBytes(this.record.scope, file)
  }

  async #lastAllowed(path: string): Promise<FileRecord | undefined> {
    const states = await this.#statesOf(path)
    const refusals: VersionRefusal[] = []
    for (const state of states) {
      const refusal = await this.#refusalOfState(path, state)
      if (!refusal) return state
      refusals.push(refusal)
    }
    // The files that an index names are judged by their own age, and the old ones among them must stay installable.
    const isIndex = isIndexKind(this.#parts.site.kindOf(path))
    return isIndex ? states[refusals.findLastIndex(({ rule }) => rule === 'cooldown')] : undefined
  }

  /** The newest comes first. The origin is asked although the recorded bytes are refused, since it may have better ones. */
  async #statesOf(path: string): Promise<FileRecord[]> {
    const found = await this.#inner.fileOrArrival(path).catch(ignoreFailedArrival)
    if (found && !('digest' in found) && !(await this.#isNotWorthWaiting(path, found)))
      await found.whole().catch(ignoreFailedArrival)
    const [current] = await this.#inner.files({ prefix: path, limit: 1 })
    const earlier = (await earlierStates(this.#inner, path)).reverse()
    return current?.path === path ? [current, ...earlier] : earlier
  }

  async #isNotWorthWaiting(path: string, arrival: Arrival): Promise<boolean> {
    if (isIndexKind(this.#parts.site.kindOf(path))) return false
    return this.rules.judge(await this.rules.forFile(byName(path), path, arrival)) !== undefined
  }

  /** Any other reason comes before the age. A review of other bytes that have arrived since does not concern a state. */
  async #refusalOfState(path: string, state: FileRecord): Promise<VersionRefusal | undefined> {
    const { review } = (await this.#inner.recorded(path, state.version)) ?? {}
    const isReviewed = review?.arrived.every(({ digest }) => digest === state.digest)
    const version = { ...byName(path), files: [state], ...(isReviewed && review && { review }) }
    const judged = await this.rules.forFile(version, path, state)
    return (
      this.rules.judge({ ...judged, publishedAt: new Date(0).toISOString(), seenAt: undefined }) ??
      (await this.#refusalOfCopies(state)) ??
      this.rules.judge(judged)
    )
  }
}

/** A file of which only the path is known. */
function byName(path: string): JudgedVersion {
  return { package: path, version: '', publishedAt: '', files: [], meta: '' }
}

function refuse(refusal: VersionRefusal | undefined, path: string): void {
  if (refusal) throw errorOf({ ...refusal, reason: `${path} ${refusal.reason}` }, { package: path, version: '' })
}

function isRefusal(error: unknown): boolean {
  return error instanceof RegistryError && error.kind === 'forbidden'
}

function ignoreFailedArrival(error: unknown): undefined {
  if (!isRefusal(error) && !isOutage(error)) throw error
}
