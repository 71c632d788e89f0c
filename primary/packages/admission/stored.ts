/** The versions that a repository has already, as candidates. No upstream is asked for them. */
import type { HeldFile, Manifest } from '../../../protocol/records.js'
import { type CandidateParts, candidateOf } from './candidate.js'
import type { AdmissionContext } from './context.js'
import type { AdmissionCandidate } from './validator.js'
import { isAdmitted, storedFiles } from './versions.js'

const PAGE = 1000

export async function* storedCandidates(
  context: AdmissionContext,
  parts: CandidateParts,
): AsyncGenerator<AdmissionCandidate> {
  const { repository, format, metadata, recorded } = context
  const here = recorded.held()
  const isListed = repository.type === 'remote' && format.upstream?.listing && !format.upstream.lookup
  for await (const manifest of isListed ? fetchedVersions(context) : metadata.allVersions(repository.scope)) {
    const arrived = storedFiles(manifest.files)
    if (arrived.length === 0 || !isAdmitted(format, manifest)) continue
    const notes = await here.package(manifest.package).catch(() => undefined)
    yield await candidateOf({ repository, format, manifest, notes, arrived, tags: [], publisher: '' }, parts)
  }
}

/** Versions in listings have no records of their own, but their files have. A version whose paths are far apart may come in parts. */
async function* fetchedVersions({ repository, metadata, recorded }: AdmissionContext): AsyncGenerator<Manifest> {
  for (let after: string | undefined; ; ) {
    const files = await metadata.files(repository.scope, { limit: PAGE, ...(after === undefined ? {} : { after }) })
    const versions = new Map<string, Manifest & { files: HeldFile[] }>()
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
