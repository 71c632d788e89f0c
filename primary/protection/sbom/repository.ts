/**
 * The SBOM of a repository. It lists each version that has a stored file which the reader may see and use. It pages through the files,
 * because only they show what a remote repository stores. No upstream is asked. Declared dependencies are left out, since the repository
 * need not have them.
 */

import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { isAttachment } from '../../../protocol/format/attachment.js'
import { readVisible } from '../../../protocol/registry/access/visible-files.js'
import { inFull, type ShownVersion, shownVersion } from '../../../protocol/registry/catalogue/reader.js'
import { answeringFor } from '../../../protocol/registry/catalogue/refused.js'
import { ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import type { SbomSource } from './found.js'
import type { Sbom, SbomComponent, SbomRemarks } from './sbom.js'
import { componentOf, contentsOf, ownFiles, unlistedFiles } from './version.js'

/** Packages that are read at the same time, so that other requests still get connections to the database. */
const AT_ONCE = 4

/** Files by version, by package. */
type FilePage = Map<string, Map<string, FileRecord[]>>

interface StoredVersion {
  version: ShownVersion
  component: SbomComponent
}

/** `source.view` is limited to stored versions. `withContents`: the packages inside a version are listed among its parts. */
export function repositorySbom(source: SbomSource, withContents: boolean): Sbom {
  const { key, description, createdAt } = source.view.repository.record
  const remarks = { at: createdAt, gaps: [] }
  const subject: SbomComponent = { kind: 'collection', name: key, description: description || undefined }
  return { subject, components: componentsOf(source, withContents, remarks), remarks }
}

async function* componentsOf(
  source: SbomSource,
  withContents: boolean,
  remarks: SbomRemarks,
): AsyncIterable<SbomComponent> {
  const queue = new ParallelQueue(AT_ONCE)
  for await (const page of pagesOf(source)) {
    const found = await Promise.all(
      [...page].map(([name, files]) => queue.run(() => storedVersions(source, name, files))),
    )
    for (const { version, component } of found.flat()) {
      const { publishedAt } = version.record
      if (Date.parse(publishedAt) > Date.parse(remarks.at)) remarks.at = publishedAt
      const contents = withContents ? await contentsOf(source, version, remarks.gaps) : []
      yield contents.length > 0 ? { ...component, parts: [...(component.parts ?? []), ...contents] } : component
    }
  }
}

/** Each version is in one page, with the files that follow its first one. Only the names of earlier versions stay in memory. */
async function* pagesOf({ view, format, signal }: SbomSource): AsyncIterable<FilePage> {
  const seen = new Set<string>()
  let page: FilePage = new Map()
  const request = { allowedPrefixes: view.allowedPrefixes, signal }
  for await (const files of readVisible(view.repository, request, (path) => view.maySeeMetadata(path))) {
    let isNewPage = true
    for (const file of files) {
      const isOfVersion = format.isPlain || (file.version !== '' && format.isVersion?.(file) !== false)
      const key = format.grammar?.release?.(file.package) ?? (isOfVersion ? file : undefined)
      if (!key || isAttachment(file)) continue
      const name = JSON.stringify([key.package, key.version])
      if (seen.has(name)) {
        page.get(key.package)?.get(key.version)?.push(file)
        continue
      }
      if (isNewPage) {
        yield page
        page = new Map()
        isNewPage = false
      }
      seen.add(name)
      page.set(key.package, (page.get(key.package) ?? new Map()).set(key.version, [file]))
    }
  }
  yield page
}

async function storedVersions(
  source: SbomSource,
  name: string,
  files: Map<string, FileRecord[]>,
): Promise<StoredVersion[]> {
  const { view, format } = source
  const found = await view.package(name).catch(ignoreRefusal)
  const listed = new Map(found?.versions.map((one) => [one.record.version, one]))
  const held: StoredVersion[] = []
  for (const [key, passed] of files) {
    const known = listed.get(key)
    const version = known ? await inFull(view.repository, known) : await unlistedVersion(source, name, key, passed)
    if (!version) continue
    const named = (await ownFiles(view, version)).filter((file) => !('offered' in file))
    const own = named.length > 0 ? named : unlistedFiles(format, passed)
    if (own.length > 0) held.push({ version, component: componentOf(format, version, own, found?.entry) })
  }
  return held
}

/** Clients may fetch a file from an upstream without its list. Other files without a version are parts of images, or hidden by a member. */
async function unlistedVersion(
  { view, format }: SbomSource,
  name: string,
  version: string,
  [file]: FileRecord[],
): Promise<ShownVersion | undefined> {
  if (!file || format.images || view.repository.record.type === 'local') return undefined
  const answering = await answeringFor(view, name).catch(ignoreRefusal)
  if (answering?.some(({ record }) => record.type === 'local')) return undefined
  return shownVersion(
    format,
    { package: name, version, files: [], meta: '', publishedAt: file.publishedAt, first: 0 },
    [],
  )
}
