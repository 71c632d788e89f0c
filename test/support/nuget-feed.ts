/**
 * A stand-in for a feed that has only version 2 of NuGet's protocol. It follows what Chocolatey's community feed sends: the id only in the
 * title, times without a zone, pages that go on by `$skiptoken`, the year 1900 for unlisted versions, and downloads that redirect to another
 * host. It refuses the queries that it does not know.
 */
import { escapeXml } from '../../formats/text/xml.js'
import { bytesOf, fileHost, type Gallery, type GalleryPackage, hashOf, keyOf, latestOf } from './nuget-gallery.js'
import { type Answer, scriptedUpstream, status, tagged } from './upstream.js'

const PAGE = 2
const NAMESPACES =
  'xmlns:d="http://schemas.microsoft.com/ado/2007/08/dataservices" xmlns:m="http://schemas.microsoft.com/ado/2007/08/dataservices/metadata" xmlns="http://www.w3.org/2005/Atom"'
const METADATA = `<edmx:Edmx Version="1.0" xmlns:edmx="http://schemas.microsoft.com/ado/2007/06/edmx"><edmx:DataServices><Schema xmlns="http://schemas.microsoft.com/ado/2006/04/edm">
<EntityType Name="V2FeedPackage"><Property Name="Id"/><Property Name="IsAbsoluteLatestVersion"/></EntityType>
<EntityContainer Name="FeedContext" m:IsDefaultEntityContainer="true" xmlns:m="http://schemas.microsoft.com/ado/2007/08/dataservices/metadata">
<EntitySet Name="Packages" EntityType="Website.V2FeedPackage"/><FunctionImport Name="Search"/><FunctionImport Name="FindPackagesById"/>
</EntityContainer></Schema></edmx:DataServices></edmx:Edmx>`

let downloads = 0

/** `folder`: the path of the feed. */
export async function feed(packages: GalleryPackage[], folder = 'api/v2/'): Promise<Gallery> {
  const files = await fileHost(packages)
  const site = await scriptedUpstream((request, ...rest) =>
    answerTo(new URL(request.url ?? '', site.url))(request, ...rest),
  )
  const url = site.url + folder
  const xml = (text: string) => tagged(Buffer.from(text), { 'content-type': 'application/atom+xml;charset=utf-8' })
  const find = (id = '', version?: string) =>
    packages.filter(
      (one) =>
        one.id.toLowerCase() === id.toLowerCase() &&
        (version === undefined || version === one.version || version.toLowerCase() === keyOf(one)),
    )

  function answerTo({ pathname, searchParams: query }: URL): Answer {
    const [resource = '', id, version] = decodeURIComponent(pathname)
      .slice(folder.length + 1)
      .split('/')
    if (resource === '')
      return xml(`<service xml:base="${url}" xmlns="http://www.w3.org/2007/app"><workspace/></service>`)
    if (resource === '$metadata') return xml(METADATA)
    const [, ...key] = /^Packages\(Id='(.*)',Version='(.*)'\)$/.exec(resource) ?? []
    const [one] = resource === 'package' ? find(id, version) : find(...key)
    const file = one && encodeURI(`${one.id.toLowerCase()}/${keyOf(one)}/package.nupkg`)
    if (resource === 'package') return one ? status(302, { location: files.url + file }) : status(404)
    if (key.length > 0)
      return one ? xml(entryOf(one, packages, url).replace('<entry', `<entry ${NAMESPACES}`)) : status(404)
    const literal = (name: string) => query.get(name)?.slice(1, -1) ?? ''
    const name = resource.replace('()', '')
    if (name !== 'FindPackagesById' && name !== 'Search') return status(406)
    const searched = packages.filter((each) => each.id.toLowerCase().includes(literal('searchTerm').toLowerCase()))
    const all = (name === 'Search' ? searched : find(literal('id'))).filter((each) =>
      fits(each, query.get('$filter') ?? ''),
    )
    const [skip, sent] = [Number(query.get('$skip')), Number(query.get('$skiptoken'))]
    const wanted = all.slice(skip, skip + Number(query.get('$top') ?? all.length))
    query.set('$skiptoken', String(sent + PAGE))
    const next = wanted.length > sent + PAGE ? `<link rel="next" href="${escapeXml(`${url}${name}?${query}`)}" />` : ''
    return xml(feedOf(wanted.slice(sent, sent + PAGE), url, packages, `<m:count>${all.length}</m:count>${next}`))
  }

  function fits(one: GalleryPackage, filter: string): boolean {
    const version = /NormalizedVersion eq '(.*?)'/.exec(filter)?.[1]?.toLowerCase() ?? keyOf(one)
    const latest = latestOf(packages, '', filter.includes('IsAbsolute'))
    const beginning = /startswith\(Id, '(.*?)'/.exec(filter)?.[1] ?? ''
    return (
      one.id.startsWith(beginning) &&
      version === keyOf(one) &&
      (!filter.includes('LatestVersion') || latest.includes(one))
    )
  }

  const close = async () => void (await Promise.all([site.close(), files.close()]))
  return { ...site, url, packages, close }
}

export function feedOf(shown: readonly GalleryPackage[], url: string, all = shown, end = ''): string {
  const entries = shown.map((one) => entryOf(one, all, url))
  return `<?xml version="1.0" encoding="utf-8" standalone="yes"?>\n<feed xml:base="${url}" ${NAMESPACES}><title type="text">Packages</title>${entries.join('')}${end}</feed>`
}

function entryOf(one: GalleryPackage, all: readonly GalleryPackage[], url: string): string {
  const dependencies = Object.entries(one.dependencies ?? {}).map(([id, range]) => `${id}:${range}:`)
  const properties = {
    Version: one.version,
    NormalizedVersion: one.normalised ?? one.version,
    Description: one.description ?? `About ${one.id}`,
    Tags: ` ${one.tags ?? ''} `,
    Created: '2020-01-01T03:04:05.523',
    Published: one.isUnlisted ? '1900-01-01T00:00:00' : '2020-01-02T03:04:05.523',
    Dependencies: dependencies.join('|'),
    VersionDownloadCount: downloads++,
    DownloadCount: 1234,
    IsLatestVersion: latestOf(all, '', false).includes(one),
    IsAbsoluteLatestVersion: latestOf(all, '', true).includes(one),
    IsPrerelease: keyOf(one).includes('-'),
    PackageHash: hashOf(one),
    PackageHashAlgorithm: 'SHA512',
    PackageSize: bytesOf(one).length,
    IsApproved: true,
    ...one.fields,
  }
  const elements = Object.entries(properties).map(([name, value]) => {
    const type = { boolean: ' m:type="Edm.Boolean"', number: ' m:type="Edm.Int32"' }[typeof value as string] ?? ''
    return `<d:${name}${type}>${escapeXml(String(value))}</d:${name}>`
  })
  return `<entry><id>${url}Packages(Id='${one.id}',Version='${one.version}')</id><title type="text">${one.id}</title>
<summary type="text"></summary><author><name>Ann, Bob</name></author>
<content type="application/zip" src="${url}package/${one.id}/${encodeURIComponent(one.version)}" />
<m:properties>${elements.join('')}<d:Copyright m:null="true"></d:Copyright></m:properties></entry>`
}
