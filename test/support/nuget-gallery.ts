/** A stand-in for the public gallery of NuGet, in version 3 of the protocol, as its documentation describes it. Files are at another host. */
import { createHash } from 'node:crypto'
import { nuspecOf, type PackageDraft, packageOf } from './nuget-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status, tagged } from './upstream.js'
import type { ZipDraft } from './zip-writer.js'

export interface GalleryPackage extends PackageDraft {
  /** Default: `version`. */
  normalised?: string
  isUnlisted?: boolean
  files?: ZipDraft[]
  /** More fields of the catalog entry, or more properties in a feed. */
  fields?: Record<string, unknown>
}

export interface Gallery extends ScriptedUpstream {
  /** In the order of their versions. Tests change this list. */
  packages: GalleryPackage[]
}

const PAGE = 2

export const bytesOf = (one: GalleryPackage): Buffer => packageOf(one, one.files)
export const hashOf = (one: GalleryPackage): string => createHash('sha512').update(bytesOf(one)).digest('base64')
export const keyOf = (one: GalleryPackage): string => (one.normalised ?? one.version).replace(/\+.*/, '').toLowerCase()

/** The newest listed version of each package whose id contains the word. */
export function latestOf(packages: readonly GalleryPackage[], word: string, prerelease: boolean): GalleryPackage[] {
  const found = packages.filter((one) => !one.isUnlisted && (prerelease || !keyOf(one).includes('-')))
  const byId = new Map(found.map((one) => [one.id.toLowerCase(), one]))
  return [...byId].flatMap(([id, one]) => (id.includes(word.toLowerCase()) ? [one] : []))
}

/** The files of packages at `ID/VERSION/FILE`, and the lists of their versions. */
export function fileHost(packages: readonly GalleryPackage[]): Promise<ScriptedUpstream> {
  return scriptedUpstream((request, ...rest) => {
    const [, id, version, file] = decodeURIComponent(request.url ?? '').split('/')
    const own = packages.filter((one) => one.id.toLowerCase() === id)
    const found = own.find((one) => keyOf(one) === version)
    const list = version === 'index.json' && own.length > 0 && JSON.stringify({ versions: own.map(keyOf) })
    const body = found ? (file?.endsWith('.nuspec') ? nuspecOf(found) : bytesOf(found)) : list
    ;(body ? bytes(Buffer.from(body)) : status(404))(request, ...rest)
  })
}

export async function gallery(packages: GalleryPackage[]): Promise<Gallery> {
  const files = await fileHost(packages)
  const site = await scriptedUpstream((request, ...rest) => {
    const document = documentAt(new URL(request.url ?? '', site.url))
    const json = document && Buffer.from(JSON.stringify(document))
    ;(json ? tagged(json, { 'content-type': 'application/json' }) : status(404))(request, ...rest)
  })
  const url = `${site.url}v3/`

  function documentAt({ pathname, searchParams }: URL): object | undefined {
    const [, , resource, id, page = ''] = decodeURIComponent(pathname).split('/')
    if (resource === 'index.json') return serviceIndex(url, files.url)
    if (resource === 'query') {
      const found = latestOf(packages, searchParams.get('q') ?? '', searchParams.get('prerelease') === 'true')
      const data = found.map((one) => ({
        ...entryOf(one),
        authors: ['Ann', 'Bob'],
        totalDownloads: 1234,
        versions: [],
      }))
      return { totalHits: data.length, data: data.slice(Number(searchParams.get('skip'))) }
    }
    if (resource === 'vulnerabilities.json')
      return [{ '@name': 'base', '@id': `${url}base.json`, '@updated': '2020-01-01T00:00:00Z' }]
    if (resource === 'base.json') return vulnerabilitiesOf(packages)
    const own = packages.filter((one) => one.id.toLowerCase() === id)
    if (resource !== 'registration' || own.length === 0) return undefined
    const pageAt = (at: number) => {
      const within = own.slice(at, at + PAGE)
      const items = within.map((one) => ({
        commitTimeStamp: '2020-02-01T00:00:00+00:00',
        catalogEntry: entryOf(one),
        packageContent: `${files.url}${id}/${keyOf(one)}/${id}.${keyOf(one)}.nupkg`,
      }))
      const keys = within.map(keyOf)
      return { '@id': `${url}registration/${id}/${at}`, count: items.length, lower: keys[0], upper: keys.at(-1), items }
    }
    if (page !== 'index.json') return pageAt(Number(page))
    const pages = own.flatMap((_, at) => (at % PAGE === 0 ? [pageAt(at)] : []))
    return { count: pages.length, items: pages.length > 1 ? pages.map(({ items: _, ...head }) => head) : pages }
  }

  const close = async () => void (await Promise.all([site.close(), files.close()]))
  return { ...site, url, packages, close }
}

function serviceIndex(url: string, files: string): object {
  const resources = {
    'PackageBaseAddress/3.0.0': files,
    'RegistrationsBaseUrl/3.6.0': `${url}registration/`,
    'RegistrationsBaseUrl/3.4.0': `${url}registration/`,
    'SearchQueryService/3.0.0-beta': `${url}query`,
    'VulnerabilityInfo/6.7.0': `${url}vulnerabilities.json`,
    'SomethingNew/9.0.0': `${url}new`,
  }
  return { version: '3.0.0', resources: Object.entries(resources).map(([type, id]) => ({ '@id': id, '@type': type })) }
}

function entryOf(one: GalleryPackage): object {
  const dependencies = Object.entries(one.dependencies ?? {}).map(([id, range]) => ({ id, range }))
  return {
    id: one.id,
    version: one.normalised ?? one.version,
    authors: 'Ann, Bob',
    description: one.description ?? `About ${one.id}`,
    listed: !one.isUnlisted,
    published: one.isUnlisted ? '1900-01-01T00:00:00+00:00' : '2020-01-02T03:04:05.678+00:00',
    dependencyGroups: dependencies.length === 0 ? [] : [{ dependencies }],
    ...one.fields,
  }
}

function vulnerabilitiesOf(packages: readonly GalleryPackage[]): object {
  const affected = packages.filter(({ fields }) => fields?.vulnerabilities)
  const entry = (one: GalleryPackage) => ({
    severity: 2,
    url: 'https://advisories.test/1',
    versions: `[${keyOf(one)}]`,
  })
  return Object.fromEntries(affected.map((one) => [one.id.toLowerCase(), [entry(one)]]))
}
