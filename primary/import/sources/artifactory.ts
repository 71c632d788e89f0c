/** JFrog Artifactory 6 and 7, by its REST interface. The free editions refuse much of it, so their settings and files are read in other ways. */

import { z } from 'zod'
import { urlPath } from '../../../formats/text/inventory.js'
import type { ArtifactoryLayout } from '../../../protocol/format/imported-products.js'
import type { SourceAddress, SourceItem, SourceKind, SourceRepository } from '../source.js'
import { type ArtifactoryFile, filesOf } from './artifactory/files.js'
import { artifactoryPeople } from './artifactory/people.js'
import { withRedeploy } from './artifactory/redeploy.js'
import { readRepositories } from './artifactory/repositories.js'
import { ProductFormats } from './known-formats.js'
import { markOf, probe } from './product/api.js'
import { imageItems, imagesIn, readItem } from './product/images.js'
import { withIndexFacts } from './product/indexes.js'
import { packagesIn } from './product/trees.js'

type PropertyFilter = (properties: ArtifactoryFile['properties']) => Record<string, string>

export const artifactory: SourceKind = {
  name: 'artifactory',
  title: 'Artifactory',
  async detect(place) {
    if (place.type !== 'address') return undefined
    const shape = z.object({ version: z.string(), revision: z.string() })
    for (const root of place.url.pathname.endsWith('/artifactory/') ? [''] : ['artifactory/', '']) {
      const found = await probe(place, `${root}api/system/version`, shape, (headers) => headers.has('x-artifactory-id'))
      if (!found) continue
      return {
        product: `Artifactory ${found.value.version}`,
        repositories: async () => withRedeploy(place.http, root, await readRepositories(place.http, root)),
        items: (repository) => itemsOf(place, root, repository),
        changes: {
          mark: () => markOf(place.http, `${root}api/system/ping`),
          since: (repository, mark) => itemsOf(place, root, repository, mark),
        },
        read: ({ format }, item) => readItem(place, format, item),
        people: async () => artifactoryPeople(place.http, root, await readRepositories(place.http, root)),
      }
    }
    return undefined
  },
}

async function* itemsOf(
  place: SourceAddress,
  root: string,
  { name, format }: SourceRepository,
  since?: string,
): AsyncIterable<SourceItem> {
  const known = await ProductFormats.load()
  const support = known.of(format)
  const address = root + known.artifactoryRoots(format, name)[0]
  const search = (names: string) => filesOf(place.http, root, name, { names })
  const ownOf = ownProperties(known)
  // An image needs all its tags, also those that have not changed.
  if (format === 'oci')
    return yield* imageItems(place, address, await imagesIn(manifestsIn(search('*manifest.json'), ownOf)))
  if (support.artifactory?.list) return yield* support.artifactory.list(search, address)
  const files = filesOf(place.http, root, name, { since })
  const items = placed(files, support.artifactory, `${root}${encodeURIComponent(name)}/`, ownOf)
  yield* withIndexFacts(place, support, address, packagesIn(format, support, items))
}

async function* placed(
  files: AsyncIterable<ArtifactoryFile>,
  layout: ArtifactoryLayout | undefined,
  root: string,
  ownOf: PropertyFilter,
): AsyncIterable<SourceItem> {
  for await (const { path, size, digests, created, properties } of files) {
    const item = {
      path,
      location: root + urlPath(path),
      size,
      digests,
      publishedAt: created,
      properties: ownOf(properties),
    }
    for (const differences of layout?.items?.(path, properties) ?? [{}]) yield { ...item, ...differences }
  }
}

/** Each tag or digest is a folder with a manifest in it. */
async function* manifestsIn(files: AsyncIterable<ArtifactoryFile>, ownOf: PropertyFilter) {
  for await (const { path, modified, created, properties } of files) {
    const [, name, folder] = /^(?!\.jfrog\/)(.+)\/([^/]+)\/(?:list\.)?manifest\.json$/.exec(path) ?? []
    if (!name || !folder || folder === '_uploads') continue
    const reference = folder.replace(/^sha256__/, 'sha256:')
    yield { name, as: name, reference, publishedAt: modified ?? created, properties: ownOf(properties) }
  }
}

/** Leaves out the properties in which Artifactory repeats what the package itself says. */
function ownProperties({ all }: ProductFormats): PropertyFilter {
  const words = ['artifactory', ...all.flatMap(({ imports }) => imports.products?.artifactory?.derivedProperties ?? [])]
  const isDerived = (key: string) => key === 'sha256' || words.some((word) => key.startsWith(`${word}.`))
  return (properties) => {
    const own = [...properties].filter(([key]) => !isDerived(key))
    return Object.fromEntries(own.map(([key, values]) => [key, values.toSorted().join(',')]))
  }
}
