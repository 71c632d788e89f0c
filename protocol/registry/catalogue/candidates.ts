/**
 * What matches a search. The catalogue finds candidates, with its index where it can. Those of repositories with rules, or where the principal
 * may see some files only, are read and matched again, so that nothing hidden is found.
 */

import type { PackageFile } from '../../contract/records/files.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { VersionRefusal } from '../../format/reason.js'
import type { Catalogue } from './catalogue.js'
import { type CatalogueEntry, licenceOf, readEntry } from './entry.js'
import type { SortedLines } from './lines.js'
import { type CatalogueMatch, fold } from './match.js'
import { type CatalogueQuery, nameInFile } from './query.js'
import { mayRefuse } from './refused.js'
import { findEntries, findSimilar, isSelective, likelyEntries, likelySimilar, matchDescribed } from './scan.js'
import type { SearchedRepositories } from './searched.js'
import { type Blocks, SeenLines } from './seen-lines.js'
import { CatalogueView, describeKnown, ignoreRefusal, type ViewParts } from './view.js'

export interface CatalogueParts extends ViewParts {
  catalogue: Pick<
    Catalogue,
    | 'texts'
    | 'needs'
    | 'seen'
    | 'searched'
    | 'largePackages'
    | 'refusedVersions'
    | 'offers'
    | 'recorded'
    | 'isComplete'
    | 'isCurrent'
    | 'catchUp'
  >
}

export interface PackageHit {
  record: RepositoryRecord
  entry: CatalogueEntry
  match: CatalogueMatch
  /** The file that was searched for. */
  path?: string
  /** An upstream lists the package, and nobody has requested it here yet. */
  isOffered?: boolean
  /** Why nobody can get the version. */
  refusal?: VersionRefusal | undefined
}

/** A package that matches, before its fields are taken apart. */
export interface SearchCandidate {
  name: string
  record: RepositoryRecord
  view: CatalogueView
  line: string
  match: CatalogueMatch
  isFromIndex: boolean
}

/** A repository as the principal sees it. */
interface Searched {
  record: RepositoryRecord
  view: CatalogueView
  lines: SeenLines
}

type SearchedLines = Record<'texts' | 'needs', Blocks>

/** Ways to find packages: as typed, by names in another spelling (1), by names with slips. */
const TYPED = 0
export const MISTYPED = 2
/** A search in this many repositories reads the whole catalogue in one pass, and skips the others. */
export const MANY_REPOSITORIES = 100

export interface SearchQuestion {
  repositories: SearchedRepositories
  query: CatalogueQuery
  /** Only packages whose licence is written exactly like this. */
  licence?: string | undefined
}

export type CandidateSource = Pick<PackageSearch, 'lastWay' | 'eachCandidate' | 'hitOf'>

export class PackageSearch {
  readonly #catalogue: CatalogueParts['catalogue']
  readonly #open: (record: RepositoryRecord) => Searched
  readonly #question: SearchQuestion

  constructor(parts: CatalogueParts, principal: Principal, question: SearchQuestion) {
    this.#catalogue = parts.catalogue
    this.#open = searchedOpener(parts, principal)
    this.#question = question
  }

  /** Similar names are looked for only if nothing but words was asked. */
  get lastWay(): number {
    const { words, licences, keywords, depends, properties, file } = this.#question.query
    const others = [licences, keywords, depends, properties]
    return words.length > 0 && file === undefined && others.every((one) => !one.length) ? MISTYPED : TYPED
  }

  async eachCandidate(way: number, found: (candidate: SearchCandidate) => void): Promise<void> {
    const { offers } = this.#catalogue
    const { licence } = this.#question
    const queries = new Map<string, CatalogueQuery>()
    const { records, picked } = await this.#narrowed(way)
    const visit = async ({ record, view, lines }: Searched, held: SearchedLines) => {
      const { isWhole } = lines
      const listed = new Set<string>()
      const add = (isFromIndex: boolean) => (name: string, line: string, match: CatalogueMatch) => {
        // The index of an upstream says more about a package than the name of a cached file.
        if (isFromIndex) listed.add(name)
        else if (listed.has(name)) return
        if (licence !== undefined && licenceOf(line) !== licence) return
        if (isWhole || view.maySee(name) !== false) found({ name, record, view, line, match, isFromIndex })
      }
      const query = queries.get(record.format) ?? queryFor(this.#question.query, view)
      queries.set(record.format, query)
      const findIn = (all: typeof held, isFromIndex: boolean) =>
        way === TYPED
          ? findEntries(all, record.scope, query, add(isFromIndex))
          : findSimilar(all.texts, record.scope, query, way === MISTYPED, add(isFromIndex))
      if (record.type === 'remote' && !picked?.has(record.scope))
        await findIn({ ...held, texts: lines.texts(offers.texts) }, true)
      await findIn(held, false)
    }
    await eachSearched(this.#catalogue, records.map(this.#open), visit, picked)
  }

  /** The repositories in which something may match. `picked`: the only lines that may match, where the index can tell. */
  async #narrowed(
    way: number,
  ): Promise<{ records: readonly RepositoryRecord[]; picked?: ReadonlyMap<string, string> }> {
    const { records, plain, others } = this.#question.repositories
    const query = folded(this.#question.query)
    if (way === TYPED && !isSelective(query)) return { records }
    const isPlain = (scope: string) => plain.has(scope)
    const lines = await this.#catalogue.texts.pick((index) =>
      way === TYPED ? likelyEntries(index, query, isPlain) : likelySimilar(index, query, way === MISTYPED, isPlain),
    )
    if (!lines) return { records }
    const scopes = [...lines.byScope.keys(), ...lines.unindexed]
    return { records: [...others, ...scopes.flatMap((scope) => plain.get(scope) ?? [])], picked: lines.byScope }
  }

  /** Whether the catalogue alone can decide which packages match, among those that the principal may see completely. */
  get isAboutPackages(): boolean {
    const { version, file } = this.#question.query
    return version === undefined && file === undefined
  }

  /** undefined: nothing that the principal may see of it matches. */
  async hitOf(
    { name, record, view, line, match, isFromIndex }: SearchCandidate,
    way: number,
  ): Promise<PackageHit | undefined> {
    const hit = await check(view, { record, entry: readEntry(line), match }, this.#question.query, way !== TYPED)
    const isOffered = isFromIndex && (await this.#catalogue.texts.find(record.scope, name)) === undefined
    return hit && { ...hit, isOffered }
  }
}

/** Returns a function that opens each repository once for a search. */
export function searchedOpener(parts: CatalogueParts, principal: Principal): (record: RepositoryRecord) => Searched {
  const opened = new Map<RepositoryRecord, Searched>()
  return (record) => {
    const known = opened.get(record)
    if (known) return known
    const view = CatalogueView.ofStored(parts, record, principal)
    const searched = { record, view, lines: new SeenLines(view, parts.catalogue.seen) }
    opened.set(record, searched)
    return searched
  }
}

/**
 * Calls `visit` for one repository after another, in the order of the catalogue, with its lines as the principal sees them. `picked`: texts
 * that take the place of all those of their scopes.
 */
export async function eachSearched(
  catalogue: Record<'texts' | 'needs', SortedLines>,
  searched: readonly Searched[],
  visit: (one: Searched, lines: SearchedLines) => Promise<void>,
  picked: ReadonlyMap<string, string> = new Map(),
): Promise<void> {
  const textSweep = searched.length - picked.size < MANY_REPOSITORIES ? undefined : catalogue.texts.sweep()
  const needSweep = searched.length < MANY_REPOSITORIES ? undefined : catalogue.needs.sweep()
  const needs = needSweep ?? catalogue.needs
  try {
    for (const one of searched.toSorted((a, b) => (a.record.scope < b.record.scope ? -1 : 1))) {
      const block = picked.get(one.record.scope)
      const texts = block === undefined ? (textSweep ?? catalogue.texts) : onlyBlock(block)
      await visit(one, { texts: one.lines.texts(texts), needs: one.lines.needs(texts, needs) })
    }
  } finally {
    await Promise.all([textSweep?.close(), needSweep?.close()])
  }
}

function onlyBlock(block: string): Blocks {
  return {
    async *blocks() {
      yield block
    },
  }
}

/** Names in the spelling of the format. */
function queryFor(query: CatalogueQuery, { format }: CatalogueView): CatalogueQuery {
  const name = (text: string) => format?.grammar?.name?.(text) ?? text
  const { file, words, depends } = query
  const inFile = file === undefined ? [] : [(nameInFile(file) ?? file).toLowerCase()]
  return folded({ ...query, words: [...words, ...inFile.map(name)], depends: depends.map(name) })
}

function folded(query: CatalogueQuery): CatalogueQuery {
  return {
    ...query,
    words: query.words.map(fold),
    licences: query.licences.map(fold),
    keywords: query.keywords.map(fold),
    properties: query.properties.map(fold),
  }
}

/** Reads the package again if the catalogue alone cannot tell whether it may be found. What is visible must match, too. */
async function check(
  view: CatalogueView,
  found: PackageHit,
  query: CatalogueQuery,
  isSimilar: boolean,
): Promise<PackageHit | undefined> {
  const { name } = found.entry
  const hit = !mayRefuse(view.repository) && view.maySee(name) ? found : await readAgain(view, found, query, isSimilar)
  if (!hit) return undefined
  const { version, file } = query
  if (file !== undefined) return withFile(view, hit, file)
  if (version === undefined) return hit
  const usable = await view.version(name, version).catch(ignoreRefusal)
  const asked = usable ?? (await view.refusedVersion(name, version).catch(ignoreRefusal))
  return (
    asked && {
      ...hit,
      refusal: asked.refusal,
      entry: { ...hit.entry, version: asked.label, published: asked.record.publishedAt },
    }
  )
}

/** `isSimilar`: the name alone was compared, and it stays the same. */
async function readAgain(
  view: CatalogueView,
  hit: PackageHit,
  query: CatalogueQuery,
  isSimilar: boolean,
): Promise<PackageHit | undefined> {
  const described = await describeKnown(view, hit.entry.name)
  const match = described && (isSimilar ? hit.match : matchDescribed(described, queryFor(query, view)))
  return match && { ...hit, match, entry: readEntry(described.texts), refusal: described.refusal }
}

async function withFile(view: CatalogueView, hit: PackageHit, wanted: string): Promise<PackageHit | undefined> {
  const isWanted = ({ path }: PackageFile) =>
    path.slice(path.lastIndexOf('/') + 1).toLowerCase() === wanted.toLowerCase() && view.maySeeMetadata(path)
  const shown = await view.package(hit.entry.name).catch(ignoreRefusal)
  for (const { label, record } of shown?.versions ?? []) {
    const file = record.files.find(isWanted)
    if (!file) continue
    const entry = { ...hit.entry, version: label, published: record.publishedAt }
    return { ...hit, entry, path: file.path, match: { ...hit.match, reason: 'file' } }
  }
  return undefined
}
