/**
 * What matches a search. The catalogue finds candidates. Those of repositories with rules, or where the principal may see some files only,
 * are read and matched again, so that nothing hidden is found.
 */

import type { PackageFile } from '../../contract/records/files.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { VersionRefusal } from '../../format/reason.js'
import type { Catalogue } from './catalogue.js'
import { type CatalogueEntry, licenceOf, readEntry } from './entry.js'
import { type CatalogueMatch, fold } from './match.js'
import { type CatalogueQuery, nameInFile } from './query.js'
import { mayRefuse } from './refused.js'
import { findEntries, findSimilar, matchDescribed } from './scan.js'
import { type Blocks, SeenLines } from './seen-lines.js'
import { CatalogueView, describeKnown, ignoreRefusal, type ViewParts } from './view.js'

export interface CatalogueParts extends ViewParts {
  catalogue: Pick<
    Catalogue,
    | 'texts'
    | 'needs'
    | 'seen'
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

/** Ways to find packages: as typed, by names in another spelling (1), by names with slips. */
const TYPED = 0
export const MISTYPED = 2
/** A search in this many repositories reads the whole catalogue in one pass, and skips the others. */
export const MANY_REPOSITORIES = 100

export interface SearchQuestion {
  /** Local and remote repositories. */
  records: readonly RepositoryRecord[]
  query: CatalogueQuery
  /** Only packages whose licence is written exactly like this. */
  licence?: string | undefined
}

export class PackageSearch {
  readonly #catalogue: CatalogueParts['catalogue']
  readonly #searched: readonly Searched[]
  readonly #question: SearchQuestion

  constructor(parts: CatalogueParts, principal: Principal, question: SearchQuestion) {
    this.#catalogue = parts.catalogue
    this.#searched = [...searchedIn(parts, principal, question.records).values()]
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
    await eachSearched(this.#catalogue, this.#searched, async ({ record, view, lines }, held) => {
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
      if (record.type === 'remote') await findIn({ ...held, texts: lines.texts(offers.texts) }, true)
      await findIn(held, false)
    })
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

/** The repositories come in the order of their scopes, which is that of the catalogue. */
export function searchedIn(
  parts: CatalogueParts,
  principal: Principal,
  records: readonly RepositoryRecord[],
): Map<RepositoryRecord, Searched> {
  const sorted = records.toSorted((a, b) => (a.scope < b.scope ? -1 : 1))
  return new Map(
    sorted.map((record) => {
      const view = CatalogueView.ofStored(parts, record, principal)
      return [record, { record, view, lines: new SeenLines(view, parts.catalogue.seen) }]
    }),
  )
}

/** Calls `visit` for one repository after another, with its lines as the principal sees them. */
export async function eachSearched(
  catalogue: Pick<Catalogue, 'texts' | 'needs'>,
  searched: readonly Searched[],
  visit: (one: Searched, lines: Record<'texts' | 'needs', Blocks>) => Promise<void>,
): Promise<void> {
  const sweeps = searched.length < MANY_REPOSITORIES ? [] : [catalogue.texts.sweep(), catalogue.needs.sweep()]
  const [texts = catalogue.texts, needs = catalogue.needs] = sweeps
  try {
    for (const one of searched)
      await visit(one, { texts: one.lines.texts(texts), needs: one.lines.needs(texts, needs) })
  } finally {
    await Promise.all(sweeps.map((sweep) => sweep.close()))
  }
}

/** Names in the spelling of the format. */
function queryFor(query: CatalogueQuery, { format }: CatalogueView): CatalogueQuery {
  const name = (text: string) => format?.grammar?.name?.(text) ?? text
  const { file, words } = query
  const inFile = file === undefined ? [] : [(nameInFile(file) ?? file).toLowerCase()]
  return {
    ...query,
    words: [...words, ...inFile.map(name)].map(fold),
    licences: query.licences.map(fold),
    keywords: query.keywords.map(fold),
    properties: query.properties.map(fold),
    depends: query.depends.map(name),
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
