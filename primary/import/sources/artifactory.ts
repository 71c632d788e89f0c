/** JFrog Artifactory 6 and 7, by its REST interface. The free editions refuse much of it, so their settings and files are read in other ways. */
import { z } from 'zod'
import type { SourceAddress, SourceItem, SourceKind, SourceRepository } from '../source.js'
import { type ArtifactoryFile, filesOf } from './artifactory/files.js'
import { modelItems } from '../../../formats/huggingface/imported-uploads.js'
import { artifactoryPeople } from './artifactory/people.js'
import { withRedeploy } from './artifactory/redeploy.js'
import { readRepositories } from './artifactory/repositories.js'
import { markOf, probe, urlPath } from './product/api.js'
import { imageItems, imagesIn, readItem } from './product/images.js'
import { withIndexFacts } from './product/indexes.js'
import { packagesIn } from './product/trees.js'

const CONAN = /^([^/]+)\/([^/]+)\/([^/]+)\/([^/]+)\/([^/]+)\/(?:export|package\/([^/]+)\/([^/]+))\/(.+)$/
/** Properties in which Artifactory repeats what the package itself says. */
const DERIVED =
  /^(?:(?:npm|pypi|nuget|gem|chart|crate|go|deb|rpm|conan|docker|oci|alpine|composer|conda|terraform|artifactory)\.|sha256$)/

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
  const key = encodeURIComponent(name)
  if (format === 'oci') {
    // An image needs all its tags, also those that have not changed.
    const images = await imagesIn(manifestsIn(filesOf(place.http, root, name, { names: '*manifest.json' })))
    return yield* imageItems(place, `${root}api/docker/${key}/`, images)
  }
  if (format === 'huggingface')
    return yield* modelItems((names) => filesOf(place.http, root, name, { names }), `${root}api/huggingfaceml/${key}/`)
  const files = placed(filesOf(place.http, root, name, { since }), format, `${root}${key}/`)
  const index = `${root}api/${format}/${key}/${format === 'cargo' ? 'index/' : ''}`
  yield* withIndexFacts(place, format, index, packagesIn(format, files))
}

async function* placed(files: AsyncIterable<ArtifactoryFile>, format: string, root: string): AsyncIterable<SourceItem> {
  for await (const { path, size, digests, created, properties } of files) {
    const item = {
      path,
      location: root + urlPath(path),
      size,
      digests,
      publishedAt: created,
      properties: ownOf(properties),
    }
    const [yanked] = properties.get('pypi.yanked') ?? []
    const [version] = format === 'composer' ? (properties.get('composer.version') ?? []) : []
    const suites = format === 'debian' ? (properties.get('deb.distribution') ?? []) : []
    if (format === 'conan') yield { ...item, path: conanPath(path) }
    else if (version) yield { ...item, fields: { version } }
    else if (yanked !== undefined && yanked !== 'false') yield { ...item, yanked: yanked === 'true' ? '' : yanked }
    else if (suites.length === 0) yield item
    for (const suite of suites)
      for (const component of properties.get('deb.component') ?? ['main'])
        yield { ...item, fields: { suite, component } }
  }
}

function conanPath(path: string): string {
  const [, user, name, version, channel, recipe, binary, revision, file] = CONAN.exec(path) ?? []
  if (file === undefined) return path
  const inside = binary === undefined ? '' : `/packages/${binary}/revisions/${revision}`
  return `${name}/${version}/${user}/${channel}/revisions/${recipe}${inside}/files/${file}`
}

/** Each tag or digest is a folder with a manifest in it. */
async function* manifestsIn(files: AsyncIterable<ArtifactoryFile>) {
  for await (const { path, modified, created, properties } of files) {
    const [, name, folder] = /^(?!\.jfrog\/)(.+)\/([^/]+)\/(?:list\.)?manifest\.json$/.exec(path) ?? []
    if (!name || !folder || folder === '_uploads') continue
    const reference = folder.replace(/^sha256__/, 'sha256:')
    yield { name, as: name, reference, publishedAt: modified ?? created, properties: ownOf(properties) }
  }
}

function ownOf(properties: ArtifactoryFile['properties']): Record<string, string> {
  const own = [...properties].filter(([key]) => !DERIVED.test(key))
  return Object.fromEntries(own.map(([key, values]) => [key, values.toSorted().join(',')]))
}
