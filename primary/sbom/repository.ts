/**
 * The bill of a repository: each version of which it holds a file that the reader may see and use. It is read a page of packages at a time,
 * and no upstream is asked. Declared dependencies are left out, since the repository need not have them.
 */
import { readVisible } from '../../protocol/api/artifacts.js'
import type { ShownVersion } from '../../protocol/catalogue/reader.js'
import type { CatalogueView } from '../../protocol/catalogue/view.js'
import { RegistryError } from '../../protocol/errors.js'
import { isIndexSet } from '../../protocol/format/index-set.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import type { Bill, BillComponent, BillRemarks } from './bill.js'
import { type BillSource, componentOf, contentsOf, ownFiles } from './version.js'

const PAGE = 100
/** Packages that are read at the same time, so that other requests still get connections to the database. */
const AT_ONCE = 4

interface HeldVersion {
  version: ShownVersion
  component: BillComponent
}

/** `source.view` is limited to what is held. `withContents`: images have their packages as parts. */
export function repositoryBill(source: BillSource, withContents: boolean): Bill {
  const { key, description, createdAt } = source.view.repository.record
  const remarks = { at: createdAt, gaps: [] }
  const subject: BillComponent = { kind: 'repository', name: key, description: description || undefined }
  return { subject, components: componentsOf(source, withContents, remarks), remarks }
}

async function* componentsOf(
  source: BillSource,
  withContents: boolean,
  remarks: BillRemarks,
): AsyncIterable<BillComponent> {
  const queue = new ParallelQueue(AT_ONCE)
  for (let after: string | undefined = ''; after !== undefined; ) {
    source.signal.throwIfAborted()
    const page = await source.view.repository.packages({ limit: PAGE, ...(after !== '' && { after }) })
    const found = await Promise.all(page.map(({ name }) => queue.run(() => heldVersions(source, name, remarks))))
    for (const { version, component } of found.flat()) {
      const { publishedAt } = version.record
      if (Date.parse(publishedAt) > Date.parse(remarks.at)) remarks.at = publishedAt
      const contents = withContents ? await contentsOf(source, version, remarks.gaps) : []
      yield contents.length > 0 ? { ...component, parts: contents } : component
    }
    after = page[PAGE - 1]?.name
  }
}

async function heldVersions({ view, format }: BillSource, name: string, remarks: BillRemarks): Promise<HeldVersion[]> {
  if (isIndexSet(name)) return []
  const found = await view.package(name).catch((error: unknown) => {
    if (!(error instanceof RegistryError)) throw error
    // Rules refuse all its versions, or a remote member has never been asked for it.
    if (error.kind !== 'forbidden' && error.kind !== 'unavailable') remarks.gaps.push(`${name}: ${error.message}`)
  })
  const versions = (found?.versions ?? []).filter(({ record }) => format.isPlain || record.version !== '')
  const fetched = await fetchedPaths(view, versions)
  const held: HeldVersion[] = []
  for (const version of versions) {
    const { files: listed } = version.record
    if (listed.length > 0 && listed.every((file) => 'offered' in file && !fetched.has(file.path))) continue
    const files = (await ownFiles(view, version)).filter((file) => !('offered' in file))
    if (files.length > 0) held.push({ version, component: componentOf(format, version, files, found?.entry) })
  }
  return held
}

/** An upstream may offer thousands of versions, so the few files that were fetched are listed in one go. */
async function fetchedPaths(view: CatalogueView, versions: readonly ShownVersion[]): Promise<Set<string>> {
  const offered = versions.flatMap(({ record }) => record.files.flatMap((file) => ('offered' in file ? file.path : [])))
  const fetched = new Set<string>()
  let [prefix] = offered
  if (prefix === undefined) return fetched
  for (const path of offered) while (!path.startsWith(prefix)) prefix = prefix.slice(0, -1)
  for await (const files of readVisible(view.repository, { prefix }, () => true))
    for (const { path } of files) fetched.add(path)
  return fetched
}
