/**
 * Publishes what `conan cache save` wrote, with the requests of `conan upload`. The archive has the files of recipes and binaries in
 * folders; what clients get as an archive is packed while it is sent. Only small documents are kept in memory.
 */
import type { BareFile, BareFileSupport, ClientRequest } from '../../protocol/format/bare-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { type PackedFile, type PackedLink, packTgz } from '../archive/pack-tgz.js'
import { readTarFiles } from '../archive/tar-files.js'
import { readTarFolders } from '../archive/tar-folders.js'
import { PACKAGES } from './archive.js'
import { MANIFEST, MANIFEST_LIMIT } from './manifest.js'
import { filePath, labelOf, type Revision, recipeOf, textOf, versionOf } from './reference.js'
import { notSaved, parseSavedList, SAVED_LIST, type SavedFolder, type SavedList } from './saved-list.js'

/** Files that are sent beside an archive instead of in it. */
const DOCUMENTS = {
  conan_export: ['conanfile.py', MANIFEST],
  conan_sources: [],
  conan_package: ['conaninfo.txt', MANIFEST],
} satisfies Record<NonNullable<SavedFolder['archive']>, string[]>

type Entries = AsyncGenerator<PackedFile | PackedLink, void, undefined>

export const bareFiles: BareFileSupport = {
  endings: ['.tgz'],
  async *requests(file) {
    const { recipes, binaries, folders } = await readList(file)
    for (const revisions of [recipes, binaries]) if (revisions.length > 0) yield* publish(file, revisions, folders)
  },
}

async function readList({ bytes, signal }: BareFile): Promise<SavedList> {
  for await (const { path, content } of readTarFiles(bytes, PACKAGES, signal))
    if (path === SAVED_LIST) return parseSavedList(await collect(content, MANIFEST_LIMIT))
  throw notSaved(`The archive has no ${SAVED_LIST}`)
}

/** Sends the files of all revisions in one pass over the archive, then their manifests, which make them visible. */
async function* publish(
  file: BareFile,
  revisions: readonly Revision[],
  folders: readonly SavedFolder[],
): AsyncGenerator<ClientRequest, void, undefined> {
  const { bytes, signal, repository } = file
  const wanted = new Map(folders.filter((one) => revisions.includes(one.revision)).map((one) => [one.path, one]))
  const manifests = new Map<Revision, Buffer>()
  for await (const { path, entries } of readTarFolders(bytes, new Set(wanted.keys()), PACKAGES, signal)) {
    const folder = wanted.get(path)
    if (!folder) continue
    const { revision, archive } = folder
    // The client, too, sends only a manifest again.
    const isHere =
      !repository.record.redeploy && (await repository.version(textOf(revision.reference), versionOf(revision)))
    if (!archive) {
      if (!isHere) yield* sendFiles(revision, entries)
      continue
    }
    const documents = new Map<string, Buffer>()
    const rest = withoutDocuments(entries, DOCUMENTS[archive], documents)
    if (isHere) for await (const _ of rest);
    else yield* sendArchive(revision, archive, rest)
    const manifest = documents.get(MANIFEST)
    if (manifest) manifests.set(revision, manifest)
    documents.delete(MANIFEST)
    if (!isHere) for (const [name, content] of documents) yield putDocument(revision, name, content)
  }
  for (const revision of revisions) {
    const manifest = manifests.get(revision)
    if (!manifest) throw notSaved(`The archive has no ${MANIFEST} of ${labelOf(revision)}`)
    const request = putDocument(revision, MANIFEST, manifest)
    yield revision.binary ? request : { ...request, publishes: recipeOf(revision.reference) }
  }
}

async function* sendArchive(
  revision: Revision,
  archive: string,
  entries: Entries,
): AsyncGenerator<ClientRequest, void, undefined> {
  const first = await entries.next()
  // A binary has an archive even if it is empty.
  if (first.done && !revision.binary) return
  yield put(revision, `${archive}.tgz`, packTgz(first.done ? entries : startingWith(first.value, entries)))
}

async function* sendFiles(revision: Revision, entries: Entries): AsyncGenerator<ClientRequest, void, undefined> {
  for await (const entry of entries)
    if ('content' in entry) yield { ...put(revision, `metadata/${entry.path}`, entry.content), length: entry.size }
}

async function* withoutDocuments(entries: Entries, names: readonly string[], documents: Map<string, Buffer>): Entries {
  for await (const entry of entries)
    if ('content' in entry && names.includes(entry.path))
      documents.set(entry.path, await collect(entry.content, MANIFEST_LIMIT))
    else yield entry
}

async function* startingWith(first: PackedFile | PackedLink, rest: Entries): Entries {
  yield first
  yield* rest
}

function putDocument(revision: Revision, name: string, bytes: Buffer): ClientRequest {
  return { ...put(revision, name, singleChunk(bytes)), length: bytes.length }
}

function put(revision: Revision, name: string, body: AsyncIterable<Uint8Array>): ClientRequest {
  return { method: 'PUT', path: `/v2/conans/${encodePath(filePath(revision, name))}`, body }
}
