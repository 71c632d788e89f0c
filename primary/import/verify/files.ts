/**
 * Compares the files of a local repository, also at the addresses of the virtual repositories in front of it. The source is listed anew, and
 * Cairn's bytes are read from its storage, so neither the journal nor a recorded digest is taken on trust.
 */

import type { Digest } from '../../../protocol/contract/records/files.js'
import { type FileRecord, isIndexSet } from '../../../protocol/contract/records/packages.js'
import type { RevisionSupport } from '../../../protocol/format/imported-file.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { encodePath } from '../../../protocol/http/path.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Fingerprints } from '../../../protocol/runtime/fingerprints.js'
import { urlOf } from '../connect.js'
import { fileNameOf, placeItem } from '../placed-item.js'
import type { Source, SourceItem, SourceRepository } from '../source.js'
import { bytesQuestion, digestOf, filesWith, followsIndex, reportBytes, type ServedBytes } from './bytes.js'
import type { FindingPlace } from './findings.js'
import { fileRequest, isPublishable, packageNamed, packagesOf, type RepositoryPair } from './pair.js'
import { askEveryone } from './question.js'
import { allPages, forEach, type VerifyRun } from './run.js'

export interface ComparedFiles {
  run: VerifyRun
  pair: RepositoryPair
  /** The virtual repositories that have it as a member. */
  fronts: readonly RepositoryPair[]
  source: Source
  repository: SourceRepository
  /** The paths and versions at Cairn that the source has listed. */
  seen: Fingerprints
}

/** Marks in `seen` that the source has listed a file whose path at Cairn could not be found out. */
const UNIDENTIFIED = '\0'
const ONLY_CAIRN = 'Cairn has the file, and the source does not'

/** Compares what the source lists. Returns false if only a sample was compared. */
export function compareListed(files: ComparedFiles): Promise<boolean> {
  const { run, pair, source, repository } = files
  return forEach(run, source.items(repository), run.sample, async (listed) => {
    if (listed.exported)
      throw new RegistryError('unsupported', 'An export of Cairn is verified by its signature instead')
    const item = placeItem(listed, pair.support)?.item
    if (item) await run.findings.attempt({ ...pair.place, path: item.path }, () => compareItem(files, item))
  })
}

/** Finds the files that only Cairn has. Every repository of the source that goes into this one must have been listed completely. */
export async function compareUnlisted(files: ComparedFiles): Promise<void> {
  const { run, pair, seen } = files
  if (pair.support.revisions) return compareUnlistedInRevisions(files, pair.support.revisions)
  const recorded = run.parts.registry.recorded(pair.record)
  const all = allPages(
    (page) => recorded.files(page),
    ({ path }: FileRecord) => path,
  )
  await forEach(run, all, Number.POSITIVE_INFINITY, async (file) => {
    const { path, package: name } = file
    if (isIndexSet(name)) return noteIndexSet(files, { path })
    // Parts, such as layers, outlive their versions until the upkeep removes them.
    if (seen.has(path) || packageNamed(pair, name) !== name) return
    // Outside of images, a file that is named by its digest is one that Cairn has made.
    const mayBeDerived =
      seen.has(versionKey(file)) || (!pair.format.images && !pair.format.isPlain && path.includes(file.digest))
    if (mayBeDerived && !isPublishable(pair, path)) return
    await run.findings.attempt({ ...pair.place, path }, () => reportUnlisted(files, file))
  })
}

/** The recorded files include those of earlier commits, so only the branches tell what clients get. */
async function compareUnlistedInRevisions(files: ComparedFiles, revisions: RevisionSupport): Promise<void> {
  const { run, pair, seen } = files
  for await (const name of packagesOf(run, pair))
    await run.findings.attempt({ ...pair.place, path: name }, async () => {
      for await (const path of revisions.servedPaths(servedRepository(files), name))
        if (!seen.has(path)) await run.findings.difference('only_cairn', { ...pair.place, path }, ONLY_CAIRN)
    })
}

function servedRepository({ run, pair }: ComparedFiles): Repository {
  return run.parts.registry.repository(pair.record, run.administrator.principal)
}

async function compareItem(files: ComparedFiles, item: SourceItem): Promise<void> {
  const { run, pair, source, repository } = files
  const { findings } = run
  noteIndexSet(files, item)
  if (pair.support.revisions) files.seen.add(pair.support.revisions.normalize(item.path))
  const named = markSeen(files, await fileByPath(files, item))
  const unreadable = (error: unknown): never => {
    if (!named && !pair.format.isPlain) files.seen.add(UNIDENTIFIED)
    throw error
  }
  if (item.refusal !== undefined) unreadable(new RegistryError('upstream', item.refusal))
  if (pair.format.images && isPublishable(pair, item.path))
    unreadable(new RegistryError('unsupported', 'The import unpacks this archive, so its bytes cannot be compared'))
  const listed = run.trustsChecksums ? listedDigest(item, named) : undefined
  if (listed) findings.note("These files were compared with the source's checksums instead of its bytes", item.path)
  const digest = listed ?? (await digestOf(source.read(repository, item)).catch(unreadable))
  const file = named ?? markSeen(files, await fileByDigest(files, item, digest))
  findings.counts.files++
  await compareServed(files, item, digest, file)
  if (file) await compareEntry(files, item, file)
}

/** For formats whose indexes may correct what a package says. */
async function compareEntry(
  { run, pair }: ComparedFiles,
  { path, entry }: SourceItem,
  file: FileRecord,
): Promise<void> {
  const { support, record, place, bases, once } = pair
  if (!support.followEntry || entry === undefined) return
  // With an old address, the index is counted when it is compared as a whole.
  if (!bases && once.add(`entries ${path.slice(0, -fileNameOf(path).length)}`)) run.findings.counts.indexes++
  const { meta = '' } = (await run.parts.metadata.version(record.scope, file.package, file.version)) ?? {}
  if (support.followEntry(meta, file, entry) === meta) return
  const message = `Cairn's index has another entry for the file than the source's, which says ${entry.slice(0, 300)}`
  await run.findings.difference('index', { ...place, path }, message)
}

async function compareServed(
  files: ComparedFiles,
  item: SourceItem,
  digest: Digest,
  file: FileRecord | undefined,
): Promise<void> {
  const { run, pair, fronts } = files
  const place = { ...pair.place, path: item.path }
  const name = file && packageNamed(pair, file.package)
  const ask = (at: RepositoryPair, address: URL, known: ServedBytes | undefined) =>
    askEveryone(run, { ...bytesQuestion(run, at, address, { ...at.place, path: item.path }, known), package: name })
  // A folder may be an outdated copy, so it is compared first, and then what the registry serves.
  const isFolder = urlOf(run.plan.source.address) === undefined
  const url = pair.isReachable && !isFolder ? addressOf(files, item, pair) : undefined
  const served = url && (await ask(pair, url, digest))
  if (served === 'neither') return run.findings.gap(place, 'The source lists the file, and neither registry serves it')
  const hasMoved = served === 'source' && file !== undefined && followsIndex(pair)
  const isServed =
    served === undefined || hasMoved ? await compareStored(files, place, digest, file) : served === 'both'
  if (isServed && pair.bases && (hasMoved || !pair.isReachable))
    run.findings.note(
      'Who may read these files was not compared, because they have other addresses at Cairn',
      item.path,
    )
  if (!isServed || hasMoved || file?.digest !== digest) return
  for (const at of isFolder ? [pair, ...fronts] : fronts) {
    const address = at.isReachable ? addressOf(files, item, at) : undefined
    // The bytes of one file of each version show which member of a virtual repository answers.
    const readsBytes = !run.trustsChecksums && (isFolder || at.once.add(`bytes ${versionKey(file)}`))
    if (address) await ask(at, address, readsBytes ? undefined : true)
  }
}

async function fileByPath(files: ComparedFiles, item: SourceItem): Promise<FileRecord | undefined> {
  const { run, pair } = files
  const { revisions } = pair.support
  if (revisions) return revisions.servedFile(servedRepository(files), item.path).catch(ignoreRefusal)
  const url = addressOf(files, item, pair)
  const target = url && run.resolve(url)
  const at = (path: string) => (path.includes('\0') ? undefined : run.parts.metadata.file(pair.record.scope, path))
  return (target?.record.key === pair.record.key && (await at(target.path.slice(1)))) || at(item.path)
}

/** For formats that choose a file's path by its contents. Plain files, files of revisions and parts of images may have twins elsewhere. */
async function fileByDigest(
  { run, pair }: ComparedFiles,
  item: SourceItem,
  digest: Digest,
): Promise<FileRecord | undefined> {
  const { isPlain, layout, ownPath } = pair.format
  // Other registries have such a file at the place that it gets in an export.
  if (isPlain && layout?.place) {
    const wanted = ownPath?.(`/${item.path}`, pair.record).slice(1) ?? item.path
    return (await filesWith(run, pair, digest)).find(({ path }) => layout.place?.(path) === wanted)
  }
  if (isPlain || pair.support.revisions || item.path.includes(digest)) return undefined
  const same = await filesWith(run, pair, digest)
  const whole = same.filter((file) => packageNamed(pair, file.package) === file.package)
  return same.find(({ path }) => fileNameOf(path) === fileNameOf(item.path)) ?? whole[0] ?? same[0]
}

function markSeen({ seen }: ComparedFiles, file: FileRecord | undefined): FileRecord | undefined {
  for (const key of file ? [file.path, versionKey(file)] : []) seen.add(key)
  return file
}

/** For files that cannot be asked for at an old address. Returns whether the bytes agree. */
async function compareStored(
  files: ComparedFiles,
  place: FindingPlace,
  digest: Digest,
  recorded: FileRecord | undefined,
): Promise<boolean> {
  const { findings, signal } = files.run
  const repository = servedRepository(files)
  try {
    const file = recorded && (await repository.file(recorded.path))
    if (!file) throw new RegistryError('missing', 'Cairn does not have it')
    const stored = await digestOf((await repository.open(file)).read(undefined, signal), findings.counts)
    if (stored !== digest) await reportBytes(files.run, place, digest, stored)
    return stored === digest
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error

    await findings.difference('only_source', place, `The source has the file. ${error.message}`)
    return false
  }
}

/** Some sources serve more than they list, such as manifests that have lost their tags. */
async function reportUnlisted({ run, pair, seen }: ComparedFiles, { path, digest }: FileRecord): Promise<void> {
  const url = pair.bases && new URL(`./${encodePath(path)}`, pair.bases.source)
  const served = url && (await run.callers[0]?.source(url, fileRequest(pair, url), ({ body }) => digestOf(body)))
  if (served?.value === digest) return
  const place = { ...pair.place, path }
  if (seen.has(UNIDENTIFIED))
    return run.findings.gap(place, 'The source lacks this file, unless it is among those that could not be read there')
  await run.findings.difference('only_cairn', place, ONLY_CAIRN)
}

/** The old address of the item in its own repository, or in a virtual one. undefined: it has none. */
function addressOf({ run, pair }: ComparedFiles, item: SourceItem, at: RepositoryPair): URL | undefined {
  const source = urlOf(run.plan.source.address)
  if (!source || item.location === undefined) return at.bases && new URL(`./${encodePath(item.path)}`, at.bases.source)
  const url = new URL(item.location, source)
  if (at === pair) return url.origin === source.origin ? url : undefined
  const index = pair.roots.findIndex(({ href }) => url.href.startsWith(href))
  const [from, to] = [pair.roots[index], at.roots[index]]
  return from && to && new URL(to.href + url.href.slice(from.href.length))
}

/** The SHA-256 that the listing promises, directly or by another checksum that Cairn has recorded. */
function listedDigest({ digests = {} }: SourceItem, file: FileRecord | undefined): Digest | undefined {
  const name = (['sha512', 'sha1'] as const).find((one) => digests[one] && file?.hashes[one])
  return (
    (digests.sha256 as Digest | undefined) ?? (name && digests[name] === file?.hashes[name] ? file?.digest : undefined)
  )
}

function noteIndexSet({ pair, fronts }: ComparedFiles, item: SourceItem): void {
  const { inventoryFolder = () => '' } = pair.support
  const { indexSets, listing } = pair.format.upstream ?? {}
  const folder = (indexSets ?? listing?.sections) && inventoryFolder(item)
  if (folder !== undefined) for (const { setFolders } of [pair, ...fronts]) setFolders.add(folder)
}

function versionKey({ package: name, version }: FileRecord): string {
  return `${name}\0${version}`
}
