/**
 * The history of a package, newest first: the changes to its versions, and the blocks that concern them. It is read from the rows and the
 * log, so a publish writes nothing for it. An entry for a block names the versions that it matches, never its pattern, which could reveal
 * other packages.
 */
import type pg from 'pg'
import type { Change } from '../../../protocol/contract/records/changes.js'
import type { BlockRule, RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { inFull, type ShownVersion } from '../../../protocol/registry/catalogue/reader.js'
import { type Candidates, shownPage } from '../../../protocol/registry/catalogue/shown-page.js'
import { type CatalogueView, ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import { blockJudge } from '../../../protocol/registry/rules/block.js'
import { matches } from '../../../protocol/runtime/glob.js'
import type { Prover } from '../../../protocol/stores/proofs/prover.js'
import { BlockChanges } from './block-changes.js'
import { PackagePast } from './past-rows.js'
import { type HistoryEntry, type PackageChange, type VisiblePast, versionEntry, withAction } from './version-entries.js'

export interface HistoryQuestion {
  view: CatalogueView
  name: string
  /** Whether the reader may see a file of the repository, or of one of its members. */
  canRead: (repository: RepositoryRecord, path: string) => boolean
  /** Whether the reader is told who changed rules or reviewed a version. */
  namesAdministrators: boolean
}

/**
 * A change that may become an entry. `place` is twice its log number, plus one for added blocks, because the same change may also lift
 * blocks.
 */
interface HistoryCandidate {
  place: number
  entry: () => Promise<HistoryEntry | undefined>
}

export class PackageHistories {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #authorOf: Prover['authorOf']
  readonly #blocks: BlockChanges

  constructor(pool: Pick<pg.Pool, 'query'>, authorOf: Prover['authorOf']) {
    this.#pool = pool
    this.#authorOf = authorOf
    this.#blocks = new BlockChanges(pool)
  }

  /** `before`: the `next` of the page before. */
  async page(
    question: HistoryQuestion,
    { before = Number.MAX_SAFE_INTEGER, limit }: { before?: number | undefined; limit: number },
  ): Promise<{ items: HistoryEntry[]; next: string | null }> {
    const { view, name, canRead } = question
    const known = await view.knownPackage(name).catch(ignoreRefusal)
    const versions = [...(known?.versions ?? []), ...(known?.refused ?? [])]
    const listed = new Set(versions.map(({ record }) => record.version))
    const records = recordsBehind(view.repository)
    const blocks = await Promise.all(records.map((record) => this.#blockCandidates(question, record, versions)))
    // Remote repositories are left out, because their log only records what was cached.
    const pasts = records
      .filter(({ type }) => type === 'local')
      .map((record) => ({
        key: record.key,
        format: view.format,
        past: new PackagePast(this.#pool, view.format, record.scope, name),
        canRead: (path: string) => view.maySeeMetadata(path) && canRead(record, path),
        listed,
        namesAdministrators: question.namesAdministrators,
      }))
    const find = async (last: HistoryCandidate | undefined, most: number): Promise<Candidates<HistoryCandidate>> => {
      const end = last?.place ?? before
      const changes = await Promise.all(pasts.map((read) => changeCandidates(read, end, most + 1)))
      const all = [...changes, ...blocks].flat().filter(({ place }) => place < end)
      return { values: () => all.toSorted((a, b) => b.place - a.place).slice(0, most), isCut: all.length > most }
    }
    const { found, last } = await shownPage(limit, find, ({ entry }) => entry())
    return { items: found, next: last ? String(last.place) : null }
  }

  async #blockCandidates(
    { view, name, namesAdministrators }: HistoryQuestion,
    repository: RepositoryRecord,
    versions: readonly ShownVersion[],
  ): Promise<HistoryCandidate[]> {
    const { key } = repository
    const candidate = (action: 'blocked' | 'unblocked', number: number, blocks: readonly BlockRule[]) => {
      const named = blocks.filter((block) => concerns(view.format, block, name))
      const entry = async (): Promise<HistoryEntry | undefined> => {
        const hits: { block: BlockRule; hit: ShownVersion[] }[] = []
        for (const block of named) hits.push({ block, hit: await versionsHit(view, key, block, versions) })
        const all = new Set(hits.flatMap(({ hit }) => hit))
        const author = all.size > 0 && (await this.#authorOf(number))
        if (!author) return undefined
        const reasons = hits.flatMap(({ block, hit }) => (hit.length > 0 ? [block.reason] : []))
        return {
          action,
          at: author.at,
          by: namesAdministrators ? author.by : null,
          repository: key,
          versions: [...all].map(({ label, record }) => ({ version: label, id: record.version, is_listed: true })),
          tag: null,
          reason: action === 'blocked' ? reasons.join('; ') : null,
        }
      }
      return named.length === 0 ? [] : [{ place: 2 * number + Number(action === 'blocked'), entry }]
    }
    return (await this.#blocks.of(repository)).flatMap(({ number, added, lifted }) => [
      ...candidate('blocked', number, added),
      ...candidate('unblocked', number, lifted),
    ])
  }
}

/** The changes of one request may straddle the end of a page, so this many further changes are read. */
const AROUND = 20

async function changeCandidates(read: VisiblePast, end: number, most: number): Promise<HistoryCandidate[]> {
  const requestOf = ({ at, by }: Change) => `${at} ${by}`
  const before = Math.ceil(end / 2)
  const changes = (await read.past.changes(before + AROUND, most + 2 * AROUND)).map(withAction)
  const requests = new Map<string, PackageChange[]>()
  for (const one of changes) requests.set(requestOf(one.change), [...(requests.get(requestOf(one.change)) ?? []), one])
  return changes.map((one) => ({
    place: 2 * one.number,
    entry: () => versionEntry(read, one, requests.get(requestOf(one.change)) ?? []),
  }))
}

/** The repository, and the members that the reader may see. */
function recordsBehind({ record, virtual }: Repository): RepositoryRecord[] {
  const members = virtual?.members ?? []
  const all = [record, ...members.flatMap(recordsBehind)]
  return [...new Map(all.map((one) => [one.scope, one])).values()]
}

function concerns(format: Format | undefined, block: BlockRule, name: string): boolean {
  const spelled = (text: string) => (format?.grammar?.name?.(text) ?? text).toLowerCase()
  return block.name === undefined || matches(spelled(block.name), spelled(name))
}

async function versionsHit(
  { format, repository }: CatalogueView,
  key: string,
  block: BlockRule,
  versions: readonly ShownVersion[],
): Promise<ShownVersion[]> {
  const grammar = format?.grammar ?? {}
  const judge = blockJudge(key, block, grammar)
  const hit: ShownVersion[] = []
  for (const version of versions) {
    const { record } = await inFull(repository, version)
    const judged = { ...record, version: grammar.version?.(record.meta) ?? record.version }
    if (typeof judge(judged, 0) === 'object') hit.push(version)
  }
  return hit
}
