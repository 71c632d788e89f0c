/** The versions that a repository has already, with the files that are stored of them. No upstream is asked. */
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { Manifest, VersionKey, VersionRecord } from '../../../protocol/contract/records/packages.js'
import { type CandidateDraft, candidateOf } from './candidate.js'
import type { AdmissionContext } from './context.js'
import { factsInFile } from './upstream-facts.js'
import type { AdmissionCandidate } from './validator.js'
import { includesFile, isAdmitted, storedFiles } from './versions.js'

const PAGE = 1000

export async function* storedCandidates(context: AdmissionContext): AsyncGenerator<AdmissionCandidate> {
  const { repository, format, recorded, reading } = context
  const here = recorded.held()
  for await (const manifest of storedManifests(context)) {
    const arrived = storedFiles(manifest.files)
    const notes = await here.package(manifest.package).catch(() => undefined)
    const draft: CandidateDraft = { repository, format, manifest, notes, arrived, tags: [], publisher: '' }
    for (const file of arrived) draft.factsInFile ??= await factsInFile(context, file, 'here').catch(() => ({}))
    yield await candidateOf(draft, reading)
  }
}

export async function* storedManifests(context: AdmissionContext): AsyncGenerator<Manifest> {
  const { repository, format, metadata } = context
  for await (const manifest of isListed(context) ? fetchedVersions(context) : metadata.allVersions(repository.scope))
    if (storedFiles(manifest.files).length > 0 && isAdmitted(format, manifest)) yield manifest
}

/** One version, with the files that wait in its review. `paths`: files of an upstream that its listing may not name. */
export async function storedVersion(
  context: AdmissionContext,
  { package: name, version }: VersionKey,
  paths: readonly string[],
): Promise<VersionRecord | undefined> {
  const { repository, metadata, recorded } = context
  const own = await metadata.version(repository.scope, name, version)
  if (!isListed(context)) return own && storedFiles(own.files).length > 0 ? own : undefined
  const listed = await recorded.recorded(name, version)
  const named = new Set([...(listed?.files.map(({ path }) => path) ?? []), ...paths])
  const found = await Promise.all([...named].map((path) => metadata.file(repository.scope, path)))
  const fetched = found.flatMap((file) => (file?.package === name && file.version === version ? [file] : []))
  const files = [...fetched, ...(own?.review?.arrived.filter((file) => !includesFile(fetched, file)) ?? [])]
  if (files.length === 0) return undefined
  return { package: name, version, publishedAt: '', first: 0, ...own, meta: listed?.meta ?? '', files }
}

function isListed({ repository, format: { upstream } }: AdmissionContext): boolean {
  return repository.type === 'remote' && upstream?.listing !== undefined && !upstream.lookup
}

/** Versions in listings have no records of their own, but their files have. A version whose paths are far apart may come in parts. */
async function* fetchedVersions({ repository, metadata, recorded }: AdmissionContext): AsyncGenerator<Manifest> {
  for (let after: string | undefined; ;) {
    const files = await metadata.files(repository.scope, { limit: PAGE, ...(after === undefined ? {} : { after }) })
    const versions = new Map<string, Manifest & { files: RecordedFile[] }>()
    for (const file of files) {
      const { package: name, version, publishedAt } = file
      const key = `${name}\0${version}`
      if (version !== '' && !versions.has(key))
        versions.set(key, { package: name, version, publishedAt, files: [], meta: '' })
      versions.get(key)?.files.push(file)
    }
    for (const manifest of versions.values()) {
      const listed = await recorded.recorded(manifest.package, manifest.version).catch(() => undefined)
      yield { ...manifest, meta: listed?.meta ?? '' }
    }
    if (files.length < PAGE) return
    after = files.at(-1)?.path
  }
}
