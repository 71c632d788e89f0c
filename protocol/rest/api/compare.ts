/**
 * Compares two versions of a package, file by file. Archives are read to their ends, so the work is limited: few archives, each for a limited
 * time. Only files that this principal may download are opened.
 */

import { z } from 'zod'
import type { PackageFile, RecordedFile } from '../../contract/records/files.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { ArchiveEntry, ArchiveListing } from '../../format/archives.js'
import type { NamedPart } from '../../format/composition.js'
import { fileTreeOf } from '../../format/file-tree.js'
import { clientOf } from '../../http/reading-client.js'
import { withholdsBytes } from '../../registry/access/denied-copies.js'
import { refuseStale } from '../../registry/access/refusal.js'
import { requireFile } from '../../registry/access/visible-files.js'
import type { ShownVersion } from '../../registry/catalogue/reader.js'
import { CatalogueView } from '../../registry/catalogue/view.js'
import { pace } from '../../runtime/reading/pace.js'
import { comparisonShape } from '../shapes/comparison.js'
import { after, limit, pageFrom } from '../shapes/page.js'
import { pairsOf, SAME_FILE, SAME_PATH } from './compare/pairs.js'
import { archiveOf } from './contents.js'
import { endpoint } from './endpoint.js'
import { noPackage } from './packages.js'
import type { ReadOptions } from './read-options.js'
import { filesOf } from './version-files.js'

type Changes = Pick<z.input<typeof comparisonShape>, 'items' | 'unchanged' | 'is_complete'>
type Place = NonNullable<Changes['items'][number]['from']>

/** Pairs of archives that are opened. Others count as changed files. */
const MAX_ARCHIVES = 4
/** No further archive is opened after this many changes. */
const MAX_CHANGES = 20_000
const MAX_BYTES = 512 * 1024 * 1024

const name = z.string().min(1).max(1024)
const version = z.string().min(1).max(512).meta({ description: 'Or a tag' })

export function compareEndpoint(reads: ReadOptions) {
  return endpoint({
    name: 'versions.compare',
    method: 'GET',
    path: '/api/v1/repositories/{key}/compare',
    summary: 'Lists the files that differ between two versions of a package, also those in archives',
    access: { repository: 'see' },
    query: z.strictObject({ package: name, from: version, to: version, after, limit }),
    reply: comparisonShape,
    handle: async ({ repository, principal, query, request }) => {
      refuseStale(reads.gate, repository)
      const view = CatalogueView.of(reads, repository, principal)
      const asked = view.format?.grammar?.name?.(query.package) ?? query.package
      const versionOf = async (wanted: string) => {
        const found = await view.version(asked, wanted)
        if (!found) throw noPackage(repository, `${asked}@${wanted}`)
        return found
      }
      const [from, to] = [await versionOf(query.from), await versionOf(query.to)]
      const reader = {
        view,
        repository,
        principal,
        signal: request.signal,
        client: clientOf(request, principal).client,
      }
      const changes = await compare(reads, reader, from, to)
      if (pace.isDue) await pace.rest()
      const sorted = changes.items.sort((a, b) => (a.name < b.name ? -1 : 1))
      return {
        repository: repository.key,
        package: asked,
        from: from.label,
        to: to.label,
        unchanged: changes.unchanged,
        is_complete: changes.is_complete,
        ...pageFrom(sorted, (change) => change.name, { ...query, after: nameIn(sorted, query.after) }),
      }
    },
  })
}

/** Earlier programs gave out the number of entries that were shown. */
function nameIn(sorted: readonly { name: string }[], cursor: string | undefined): string | undefined {
  const isName = cursor === undefined || !/^\d{1,9}$/.test(cursor) || sorted.some(({ name }) => name === cursor)
  return isName ? cursor : sorted[Number(cursor) - 1]?.name
}

interface Reader {
  view: CatalogueView
  repository: RepositoryRecord
  principal: Principal
  signal: AbortSignal
  client: string
}

async function compare(reads: ReadOptions, reader: Reader, from: ShownVersion, to: ShownVersion): Promise<Changes> {
  const sideOf = async (one: ShownVersion): Promise<ComparedVersion> => ({
    label: one.label,
    files: await filesOf(reader.view, one),
    tree: fileTreeOf(reader.view.format, one.record),
  })
  const [before, after] = await Promise.all([sideOf(from), sideOf(to)])
  return compareFiles(before, after, (...files) => listBoth(reads, reader, ...files))
}

export interface ComparedVersion {
  label: string
  files: readonly PackageFile[]
  tree?: readonly NamedPart[] | undefined
}

/** `list`: the entries of two files with their sums; undefined: the files are compared as wholes. */
export async function compareFiles(
  from: ComparedVersion,
  to: ComparedVersion,
  list: (old: RecordedFile, recent: RecordedFile) => Promise<[ArchiveListing, ArchiveListing] | undefined>,
): Promise<Changes> {
  if (from.tree && to.tree) return compareTrees(from.tree, to.tree)
  const changes: Changes = { items: [], unchanged: 0, is_complete: true }
  const named = ({ label, files }: ComparedVersion) => ({
    version: label,
    files: files.map((file) => ({ name: file.path, file })),
  })
  let opened = 0
  for (const [one, other] of pairsOf(named(from), named(to), SAME_FILE)) {
    const [old, recent] = [one?.file, other?.file]
    const isRecorded = old !== undefined && recent !== undefined && 'digest' in old && 'digest' in recent
    if (isRecorded && old.digest === recent.digest) {
      changes.unchanged++
      continue
    }
    const hasRoom = opened < MAX_ARCHIVES && changes.items.length < MAX_CHANGES
    const isOpened = isRecorded && hasRoom && Math.max(old.size, recent.size) <= MAX_BYTES
    const listings = isOpened ? await list(old, recent) : undefined
    if (listings) {
      opened++
      await addEntries(changes, listings, [old?.path ?? '', recent?.path ?? ''], [from.label, to.label])
      continue
    }
    const placeOf = (file: typeof old): Place | null =>
      file ? { path: file.path, entry: '', size: 'digest' in file ? file.size : null } : null
    const change = old ? (recent ? 'changed' : 'removed') : 'added'
    changes.items.push({ name: (recent ?? old)?.path ?? '', change, from: placeOf(old), to: placeOf(recent) })
  }
  return changes
}

function compareTrees(...trees: [readonly NamedPart[], readonly NamedPart[]]): Changes {
  const [before, after] = trees.map(
    (tree) => new Map(tree.map(({ name, ...place }) => [name, { ...place, entry: '' }])),
  )
  const changes: Changes = { items: [], unchanged: 0, is_complete: true }
  for (const name of new Set(trees.flat().map((part) => part.name))) {
    const [from = null, to = null] = [before?.get(name), after?.get(name)]
    if (from?.path === to?.path) changes.unchanged++
    else changes.items.push({ name, change: from ? (to ? 'changed' : 'removed') : 'added', from, to })
  }
  return changes
}

/** undefined: they are no archives, or the principal may not download them. */
async function listBoth(
  { gate, metadata, formats, open, contents }: ReadOptions,
  { repository, principal, signal, client }: Reader,
  ...files: [RecordedFile, RecordedFile]
): Promise<[ArchiveListing, ArchiveListing] | undefined> {
  if (!contents) return undefined
  if (files.some(({ path }) => !gate.decide(principal, 'read', repository, path).allowed)) return undefined
  const opened = open(repository, principal)
  const listings: ArchiveListing[] = []
  for (const { path } of files) {
    const file = await requireFile(opened, path)
    if (await withholdsBytes({ gate, metadata, formats }, principal, opened, file)) return undefined
    const archive = archiveOf(opened, file, client)
    const listing = await contents.list(archive, signal, { withSums: true })
    if (!listing) return undefined
    listings.push(listing)
  }
  const [before, after] = listings
  return before && after && [before, after]
}

async function addEntries(
  changes: Changes,
  [before, after]: [ArchiveListing, ArchiveListing],
  [oldPath, path]: [string, string],
  [oldVersion, version]: [string, string],
): Promise<void> {
  if (pace.isDue) await pace.rest()
  const isComplete = before.isComplete && after.isComplete
  if (!isComplete) changes.is_complete = false
  const named = ({ entries }: ArchiveListing) => entries.map((entry) => ({ name: entry.path, entry }))
  const pairs = pairsOf({ version: oldVersion, files: named(before) }, { version, files: named(after) }, SAME_PATH)
  const placeIn = (file: string, entry: ArchiveEntry | undefined): Place | null =>
    entry ? { path: file, entry: entry.path, size: entry.size } : null
  for (const [one, other] of pairs) {
    if (pace.isDue) await pace.rest()
    const change = changeOf(one?.entry, other?.entry)
    if (change === 'none') changes.unchanged++
    // What a cut list lacks may be in the archive.
    else if (isComplete || (one && other))
      changes.items.push({
        name: (other ?? one)?.name ?? '',
        change,
        from: placeIn(oldPath, one?.entry),
        to: placeIn(path, other?.entry),
      })
  }
}

function changeOf(old: ArchiveEntry | undefined, entry: ArchiveEntry | undefined) {
  if (!old) return 'added'
  if (!entry) return 'removed'
  if (old.size !== entry.size || old.isFile !== entry.isFile) return 'changed'
  if (old.sum === entry.sum && (entry.sum !== undefined || !entry.isFile)) return 'none'
  return entry.sum === undefined ? 'unknown' : 'changed'
}
