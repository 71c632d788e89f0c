/**
 * Finds the dependencies that one stored version declares: in its entry, or in its files and those of its parents. Where they are not known
 * for sure, the version gets a row that says why the chain of dependencies ends there.
 */

import type pg from 'pg'
import { KEPT_DEPENDENCIES } from '../../../formats/text/facts.js'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { DeclaredDependencies, DependencyGap, DependencySource } from '../../../protocol/format/dependencies.js'
import type { Format } from '../../../protocol/format/format.js'
import type { SingleRepository } from '../../../protocol/format/repository.js'
import { canonicalName } from '../../../protocol/registry/advisories/affects.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { readLockFile } from '../../fleet/lock-file.reader.js'
import { undatedFiles } from '../../packages/repositories/version-files.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import { type DependencyRow, type DependencyRowDetails, type DependentVersion, isStorable } from './dependency-table.js'

export interface DeclaredParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'file' | 'files' | 'package'>
  /** Opens a repository without its rules. */
  recorded: (record: RepositoryRecord) => SingleRepository
  ending: AbortSignal
}

export interface DeclaringVersion {
  repository: RepositoryRecord
  /** The repository, opened without its rules and limited to what is stored. */
  held: SingleRepository
  format: Format
  key: SubjectKey
  owner: DependentVersion
  record: VersionRecord | undefined
}

/** Marks a row of the kind `ends`, in `wanted`, whose version is read again after a while, because a file could not be reached. */
export const AWAITS_RETRY = '?'
/** In `wanted`, this is followed by the scopes in `unlessSeen`, so that a search can skip such rows without reading them. */
export const UNLESS_SEEN = '~'

const MOST_NEEDS = 5000
const MOST_GAPS = 10
const READING_MS = 60_000
/** Kinds of errors that a retry would not cure. */
const LASTING = ['invalid', 'too_large']

/**
 * A parent may be in another repository, which not everybody can see. The version is then read twice, with and without other repositories,
 * and the rows that differ say for whom they hold.
 */
export async function declaredRows(parts: DeclaredParts, version: DeclaringVersion): Promise<DependencyRow[]> {
  const used = new Set<string>()
  const all = rowsOf(version, await declaredBy(parts, version, used))
  if (used.size === 0) return all
  const alone = rowsOf(version, await declaredBy(parts, version, undefined))
  const textsOf = (rows: readonly DependencyRow[]) => new Set(rows.map((row) => JSON.stringify(row)))
  const [inAll, inAlone, scopes] = [textsOf(all), textsOf(alone), [...used].sort()]
  const marked = (row: DependencyRow, mark: Partial<DependencyRowDetails>) => ({
    ...row,
    details: { ...row.details, ...mark },
  })
  return [
    ...all.map((row) => (inAlone.has(JSON.stringify(row)) ? row : marked(row, { onlyIfSeen: scopes }))),
    ...alone
      .filter((row) => !inAll.has(JSON.stringify(row)))
      .map((row) => (row.kind === 'ends' ? { ...row, wanted: UNLESS_SEEN + scopes.join(' ') } : row))
      .map((row) => marked(row, { unlessSeen: scopes })),
  ]
}

function rowsOf(
  { repository, format, key, owner }: DeclaringVersion,
  { dependencies, gaps = [] }: DeclaredDependencies,
): DependencyRow[] {
  const needs = dependencies.filter(({ kind }) => repository.type === 'local' || kind !== 'development')
  // The entry of a version keeps only the first dependencies, and does not say whether there were more.
  const isCut = needs.length >= MOST_NEEDS || dependencies.length === KEPT_DEPENDENCIES
  const cut: DependencyGap[] = isCut ? [{ reason: `it has ${Math.min(dependencies.length, MOST_NEEDS)} or more` }] : []
  if (needs.some(({ name, range }) => !isStorable(packageKey(format.name, name)) || !isStorable(range)))
    cut.push({ reason: 'the name or the requirement of one is too long' })
  return [
    ...needs.slice(0, MOST_NEEDS).map(
      ({ name, range, kind }): DependencyRow => ({
        kind: 'needs',
        key: packageKey(format.name, canonicalName(format, name)),
        wanted: range,
        details: { ...owner, place: kind },
        ...key,
      }),
    ),
    ...[...cut, ...gaps].slice(0, MOST_GAPS).map(
      ({ reason, awaits = '' }): DependencyRow => ({
        ...key,
        kind: 'ends',
        key: packageKey(format.name, ''),
        wanted: awaits.slice(0, 300),
        details: { ...owner, reason },
      }),
    ),
  ]
}

/** `used` gets the scopes of the other repositories whose files were read. Without it, only the version's own repository is searched. */
async function declaredBy(
  parts: DeclaredParts,
  version: DeclaringVersion,
  used: Set<string> | undefined,
): Promise<DeclaredDependencies> {
  const { format, record } = version
  const { dependencies = [] } = (record && format.facts?.(record, undefined)) ?? {}
  try {
    const found = await (await format.dependencies?.())?.(sourceOf(parts, version, used))
    if (found) return found
  } catch (error) {
    parts.ending.throwIfAborted()
    const isLate = error instanceof Error && error.name === 'TimeoutError'
    if (!(error instanceof RegistryError || isLate)) throw error
    const awaits = error instanceof RegistryError && LASTING.includes(error.kind) ? '' : AWAITS_RETRY
    return { dependencies, gaps: [{ reason: `a file cannot be read (${error.message})`, awaits }] }
  }
  if (format.images || (record && format.facts)) return { dependencies }
  const reason = record ? 'its format does not tell them' : 'the index of the upstream does not list it'
  return { dependencies, gaps: [{ reason }] }
}

function sourceOf(parts: DeclaredParts, version: DeclaringVersion, used: Set<string> | undefined): DependencySource {
  const { repository: own, held, format, key, record } = version
  let signal: AbortSignal | undefined
  const reading = {
    client: 'dependencies',
    // Most versions need no file, and then no timer either.
    get signal() {
      signal ??= deadline(READING_MS, parts.ending)
      return signal
    },
  }
  return {
    repository: held,
    record,
    reading,
    files: () => undatedFiles(parts, { repository: own, format }, record ?? key),
    lookUp: async (find) => {
      for (const one of used ? [own, ...othersLike(parts, own)] : [own]) {
        const repository = one === own ? held : parts.recorded(one).held()
        const file = await find(repository)
        if (file && one !== own) used?.add(one.scope)
        if (file) return { file, open: () => repository.open(file) }
      }
      return undefined
    },
    readLockFile: (file, content) => {
      const sent = { file, format: format.name, withFiles: false, mayBeEmpty: true }
      return readLockFile(content, sent, reading)
    },
  }
}

/** Remote repositories come first, so that nobody can replace a public parent by publishing one of the same name. */
function othersLike({ metadata }: DeclaredParts, own: RepositoryRecord): RepositoryRecord[] {
  const others = metadata
    .repositories()
    .filter(({ format, scope, snapshot }) => format === own.format && scope !== own.scope && !snapshot)
  return [...others.filter(({ type }) => type === 'remote'), ...others.filter(({ type }) => type === 'local')]
}
