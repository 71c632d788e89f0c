/** Lists another Python index, such as pypiserver, by its simple pages (PEP 503, 691). devpi is asked in its own way (devpi.ts). */

import type { Inventory, InventoryFile, OtherDocument, OtherRegistry } from '../../protocol/format/inventory.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { htmlTags } from '../text/html-tags.js'
import { eachPackage, fieldsOf, requireDocument, withFileTimes, withoutIndex } from '../text/inventory.js'
import { isObject, stringIn } from '../text/json.js'
import { linkFrom } from '../text/link.js'
import { devpiFiles, devpiIndexes, devpiProjects } from './devpi.js'
import { normalName } from './name.js'
import { ACCEPT } from './upstream.js'
import { parsePage } from './upstream-page.js'

const SIMPLE = { headers: { accept: ACCEPT } }

export const inventory: Inventory = {
  async repositories(registry) {
    const indexes = await devpiIndexes(registry)
    if (indexes) return indexes
    const isSimple = registry.url.pathname.endsWith('/simple/')
    for (const url of isSimple ? [registry.url] : [new URL('simple/', registry.url), registry.url]) {
      const page = await registry.document(url, SIMPLE)
      const saysSo = /simple index|pypi:repository-version|"projects"/i.test(
        page?.body.toString('latin1', 0, 4096) ?? '',
      )
      if (page && (saysSo || isSimple || registry.isNamed)) return [{ url }]
    }
    return undefined
  },
  async *files(registry) {
    const own = await devpiProjects(registry)
    const names = own ?? (await projectsIn(await requireDocument(registry, registry.url, SIMPLE)))
    const files = eachPackage(registry, names, (name) => (own ? devpiFiles : filesOf)(registry, name))
    yield* withFileTimes(registry, files)
  },
}

async function projectsIn(page: OtherDocument): Promise<Set<string>> {
  const { projects } = await fieldsOf(page)
  const names = new Set<string>()
  for (const name of Array.isArray(projects) ? listedNames(projects) : linkedNames(page)) {
    if (name !== undefined) names.add(name)
    if (pace.isDue) await pace.rest()
  }
  return names
}

function* listedNames(projects: readonly unknown[]): Generator<string> {
  for (const project of projects) if (isObject(project)) yield stringIn(project.name)
}

/** undefined: a link that leads to no project. */
function* linkedNames({ body, url }: OtherDocument): Generator<string | undefined> {
  for (const { attributes } of htmlTags(body.toString('utf8'), new Set(['a']))) {
    const link = linkFrom(url, attributes.get('href'))
    const path = link?.pathname ?? ''
    if (path.startsWith(url.pathname))
      yield /^([\w.-]+)(?:\/|\/index\.html)?$/.exec(path.slice(url.pathname.length))?.[1]
    // Behind a proxy, an index may link to its inner path. Installers do not follow these links either, and ask below the index.
    else yield /\/\+?simple\/([\w.-]+)\/?$/.exec(path)?.[1]
  }
}

async function filesOf(registry: OtherRegistry, written: string): Promise<InventoryFile[]> {
  const name = normalName(written)
  const pageOf = (spelling: string) => registry.document(`${encodeURIComponent(spelling)}/`, SIMPLE)
  // A static server has the page only under the name that installers ask for.
  const page = (await pageOf(written)) ?? (name === written ? undefined : await pageOf(name))
  if (!page) return [withoutIndex(name, `${name}/`)]
  // An index that has lost the project meanwhile may lead to the public one.
  if (page.url.origin !== registry.url.origin) return [withoutIndex(name, `${name}/`)]
  const files: InventoryFile[] = []
  for (const { file, url, promised, size, uploaded, yanked, provenance } of parsePage(name, page.body, page.url)
    .links) {
    const attestations = provenance && (await registry.document(provenance))?.body.toString('utf8')
    const path = `${name}/${file}`
    files.push({ path, location: url.href, size, digests: promised, publishedAt: uploaded, yanked, attestations })
  }
  return files
}
