/** Describes a version to validators. Its files are read from the content store by their digests, so they need no records yet. */

import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { Manifest, Package } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { ArchiveFile, ArchiveReader } from '../../../protocol/format/archives.js'
import type { VersionFacts } from '../../../protocol/format/facts.js'
import type { Format } from '../../../protocol/format/format.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { PackageView } from './package-view.js'
import { type AdmissionCandidate, MAX_READ_BYTES } from './validator.js'
import { includesFile, shownAs, storedFiles } from './versions.js'

export interface CandidateParts {
  blobs: Pick<Blobs, 'open'>
  contents: ArchiveReader
}

export interface CandidateDraft {
  repository: RepositoryRecord
  format: Format
  manifest: Manifest
  /** The notes on its package. */
  notes: Pick<Package, 'meta'> | undefined
  arrived: readonly RecordedFile[]
  tags: readonly string[]
  publisher: string
  /** Default: the package as it is recorded. */
  view?: PackageView | undefined
  /** Default: the files that have arrived. */
  undecided?: readonly RecordedFile[]
  /** What a file of an upstream says about itself (upstream-facts.ts). */
  factsInFile?: VersionFacts | undefined
}

/** Attestations that are read for one version. */
const MOST_ATTESTATIONS = 10

export async function candidateOf(draft: CandidateDraft, parts: CandidateParts): Promise<AdmissionCandidate> {
  const { repository, format, manifest, notes, arrived, tags, publisher } = draft
  const files = storedFiles(manifest.files)
  const readsFiles = repository.type === 'remote' && format.upstream?.factsIn !== undefined
  const listed = { isComplete: format.isComplete?.(manifest) ?? true, facts: format.facts?.(manifest, notes) ?? {} }
  const fileAt = (path: string) => files.find((file) => file.path === path)
  const open = (file: RecordedFile) => parts.blobs.open(file, repository.scope)
  return {
    repository,
    format: format.name,
    ...shownAs(format, manifest),
    tags,
    publisher,
    isFromUpstream: repository.type === 'remote',
    isComplete: readsFiles ? draft.factsInFile !== undefined : listed.isComplete,
    facts: { ...listed.facts, ...draft.factsInFile },
    listed,
    provenance: await provenanceOf(draft, parts),
    files: files.map((file) => ({
      path: file.path,
      size: file.size,
      sha256: file.digest,
      isNew: includesFile(arrived, file),
    })),
    records: { manifest, view: draft.view, undecided: draft.undecided ?? arrived },
    read: async (path, most, signal) => {
      const file = fileAt(path)
      if (!file) return undefined
      const end = Math.min(file.size, limited(most))
      const bytes = end === 0 ? Buffer.alloc(0) : await collect((await open(file)).read({ start: 0, end }, signal), end)
      return { size: file.size, bytes }
    },
    entries: async (path, signal) => {
      const file = fileAt(path)
      return file && parts.contents.list(archiveOf(file, repository, parts), signal)
    },
    readEntry: async (path, entry, most, signal) => {
      const file = fileAt(path)
      return file && parts.contents.read(archiveOf(file, repository, parts), entry, limited(most), signal)
    },
  }
}

export function archiveOf(file: RecordedFile, repository: RepositoryRecord, { blobs }: CandidateParts): ArchiveFile {
  return {
    digest: file.digest,
    name: file.path.split('/').at(-1) ?? '',
    client: `validators of ${repository.key}`,
    open: () => blobs.open(file, repository.scope),
  }
}

function limited(most: number): number {
  return most > 0 ? Math.min(Math.floor(most), MAX_READ_BYTES) : 0
}

async function provenanceOf(
  { repository, format: { provenance }, manifest }: CandidateDraft,
  { blobs }: CandidateParts,
): Promise<AdmissionCandidate['provenance']> {
  if (!provenance) return []
  const files = storedFiles(manifest.files)
  const attested = files.flatMap((document) => {
    const subject = provenance.subjectOf(document.path)
    const file = subject === undefined ? undefined : files.find(({ path }) => path === subject)
    return file && document.size <= MAX_READ_BYTES ? [{ document, file }] : []
  })
  return Promise.all(
    attested.slice(-MOST_ATTESTATIONS).map(async ({ document, file }) => {
      const text = String(await collect((await blobs.open(document, repository.scope)).read(), MAX_READ_BYTES))
      const about = { file, package: manifest.package, version: manifest.version }
      return { path: file.path, ...(await provenance.read(text, about)) }
    }),
  )
}
