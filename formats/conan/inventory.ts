/** Lists another Conan registry: its references, their revisions, the binaries of each, and all their files. */
import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { encodePath } from '../../protocol/http/path.js'
import { eachOf, fieldsOf, requireDocument, unreadFile, withFileTimes, withoutIndex } from '../text/inventory.js'
import { isObject } from '../text/json.js'
import { folderOf, type Reference } from './reference.js'
import { parseResults, parseRevisions } from './upstream.js'

const ROOT = 'v2/conans/'

export const inventory: Inventory = {
  async repositories(registry) {
    const ping = await registry.document('v1/ping')
    return ping?.headers.has('x-conan-server-capabilities') ? [{ url: registry.url }] : undefined
  },
  async *files(registry) {
    const { body } = await requireDocument(registry, `${ROOT}search?q=*`)
    yield* withFileTimes(
      registry,
      eachOf(registry, parseResults(body), (reference) =>
        filesOfReference(registry, reference).catch((error: unknown) => [
          unreadFile(error, folderOf(reference), folderOf(reference)),
        ]),
      ),
    )
  },
  signIn: 'v2/users/authenticate',
}

async function filesOfReference(registry: OtherRegistry, reference: Reference): Promise<InventoryFile[]> {
  const files: InventoryFile[] = []
  const recipes = await revisionsIn(registry, folderOf(reference))
  if (recipes.length === 0) return [withoutIndex(folderOf(reference), `${folderOf(reference)}/`)]
  for (const recipe of recipes) {
    files.push(...(await filesOf(registry, recipe)))
    const binaries = await fieldsOf(
      await registry.document(`${ROOT}${encodePath(recipe.folder)}/search?list_only=True`),
    )
    for (const id of Object.keys(binaries))
      for (const binary of await revisionsIn(registry, `${recipe.folder}/packages/${id}`))
        files.push(...(await filesOf(registry, binary)))
  }
  return files
}

interface ListedRevision {
  folder: string
  publishedAt: string | undefined
}

async function revisionsIn(registry: OtherRegistry, folder: string): Promise<ListedRevision[]> {
  const document = await registry.document(`${ROOT}${encodePath(folder)}/revisions`)
  return (document ? parseRevisions(document.body).versions : []).map(({ version, publishedAt }) => ({
    folder: `${folder}/revisions/${version}`,
    publishedAt: publishedAt || undefined,
  }))
}

async function filesOf(registry: OtherRegistry, { folder, publishedAt }: ListedRevision): Promise<InventoryFile[]> {
  const { files } = await fieldsOf(await registry.document(`${ROOT}${encodePath(folder)}/files`))
  if (!isObject(files)) return [withoutIndex(folder, `${folder}/files/`)]
  return Object.keys(files).map((name) => {
    const path = `${folder}/files/${name}`
    return { path, location: new URL(ROOT + encodePath(path), registry.url).href, publishedAt }
  })
}
