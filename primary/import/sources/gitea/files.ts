/** Lists the files of one owner's packages of one type. Gitea's API has their digests and dates; their addresses are those of each format. */
import { z } from 'zod'
import { escapeCase } from '../../../../formats/go/escape.js'
import { eachOf } from '../../../../formats/text/inventory.js'
import type { SourceAddress, SourceItem } from '../../source.js'
import { ask, listOf, maybe, text, urlPath } from '../product/api.js'
import { imageItems, imagesIn } from '../product/images.js'
import { protocolItems, withIndexFacts } from '../product/indexes.js'
import { API, giteaList } from './owners.js'

const packageVersion = z.object({
  name: z.string(),
  version: z.string(),
  created_at: text,
  creator: maybe(z.object({ login: text })),
  repository: maybe(z.object({ full_name: text })),
})
/** Before version 1.24 the size is `Size`. */
const packageFile = z.object({ name: z.string(), size: maybe(z.number()), Size: maybe(z.number()), sha256: z.string() })

type PackageVersion = z.output<typeof packageVersion>
/** The item's path, and the file's address in the repository if that differs. undefined: Cairn makes the file itself. */
type Layout = (name: string, version: string, file: string) => [path: string, address?: string] | undefined

const LAYOUTS: Record<string, Layout> = {
  cargo: (name, version, file) => [file, `api/v1/crates/${name}/${version}/download`],
  generic: (name, version, file) => [`${name}/${version}/${file}`],
  go: (name, version) => [`${escapeCase(name)}/@v/${escapeCase(version)}.zip`, `${name}/@v/${version}.zip`],
  helm: (_, __, file) => [file],
  maven: (name, version, file) => [
    `${name.replace(/^[^:]*:/, (group) => group.replace(/[.:]/g, '/'))}/${version}/${file}`,
  ],
  npm: (name, version, file) => [`${name}/-/${file}`, `${name}/-/${version}/${file}`],
  nuget: (name, version, file) => (/\.s?nupkg$/.test(file) ? [file, `package/${name}/${version}/${file}`] : undefined),
  pypi: (name, version, file) => [file, `files/${name}/${version}/${file}`],
  rubygems: (_, __, file) => [`gems/${file}`],
}
/** Gitea tells neither the suites of Debian packages nor the groups of RPM packages, so the usual ones are tried. */
const SUITES = 'stable testing unstable sid bullseye bookworm trixie forky focal jammy noble resolute'.split(' ')
const GROUPS = ['', 'el8', 'el9', 'el10']

export async function* giteaItems(place: SourceAddress, owner: string, type: string): AsyncIterable<SourceItem> {
  const root = `api/packages/${encodeURIComponent(owner)}/${type}/`
  const versions = giteaList(place.http, `packages/${encodeURIComponent(owner)}?type=${type}`, packageVersion)
  if (type === 'conan') return yield* protocolItems(place, type, root)
  if (type === 'container') return yield* imageItems(place, '', await imagesIn(referencesIn(versions, owner)))
  const files = eachOf(place.http, versions, async (one) => {
    const coordinates = [owner, type, one.name, one.version].map(encodeURIComponent).join('/')
    const listed = await ask(place.http, `${API}packages/${coordinates}/files`, listOf(packageFile))
    return listed.flatMap(({ name, size, Size, sha256 }): SourceItem[] => {
      const [path, address = path] = LAYOUTS[type] ? (LAYOUTS[type](one.name, one.version, name) ?? []) : [name]
      if (path === undefined || address === undefined) return []
      return [{ path, location: root + urlPath(address), size: size ?? Size, digests: { sha256 }, ...factsOf(one) }]
    })
  })
  yield* LAYOUTS[type] ? withIndexFacts(place, type, root, files) : locatedByIndexes(place, type, root, files)
}

function factsOf({ created_at, creator, repository }: PackageVersion): Pick<SourceItem, 'publishedAt' | 'properties'> {
  const properties = Object.entries({ uploader: creator?.login, repository: repository?.full_name })
  return {
    publishedAt: created_at,
    properties: Object.fromEntries(properties.flatMap(([key, value]) => (value ? [[key, value]] : []))),
  }
}

async function* referencesIn(versions: AsyncIterable<PackageVersion>, owner: string) {
  for await (const one of versions)
    yield { name: `${owner.toLowerCase()}/${one.name}`, as: one.name, reference: one.version, ...factsOf(one) }
}

/** Finds Debian and RPM packages in the indexes that exist. A file that none of them has is refused, with the option that would find it. */
async function* locatedByIndexes(
  place: SourceAddress,
  type: string,
  root: string,
  files: AsyncIterable<SourceItem>,
): AsyncIterable<SourceItem> {
  const known = new Map<string | undefined, SourceItem>()
  for await (const file of files) known.set(file.digests?.sha256, file)
  const unseen = new Map(known)
  const [option, usual] = type === 'debian' ? ['suites', SUITES] : ['groups', GROUPS]
  for (const name of new Set([...usual, ...(place.options[option]?.split(',') ?? [])])) {
    const folder =
      type === 'debian' ? `${root}dists/${encodeURIComponent(name)}/` : `${root}${urlPath(name)}/`.replace(/\/\/$/, '/')
    if ((await place.http.get(folder + (type === 'debian' ? 'Release' : 'repodata/repomd.xml'))).status !== 200)
      continue
    for await (const item of protocolItems({ ...place, options: {} }, type, folder)) {
      const file = known.get(item.digests?.sha256)
      unseen.delete(item.digests?.sha256)
      yield file ? { ...file, location: item.location, fields: item.fields } : item
    }
  }
  const refusal = `Gitea does not tell where it lies; the option ${option}=A,B names further places to look`
  for (const { path } of unseen.values()) yield { path, refusal }
}
