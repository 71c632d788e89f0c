/** Reads one page of an upstream's feed of version 2 into the entries that records have, behind the door (protocol/runtime/reading). */

import { RegistryError } from '../../../protocol/runtime/errors.js'
import { reader } from '../../../protocol/runtime/reading/reader.js'
import { plausibleTime } from '../../text/time.js'
import { parseXml, type XmlNode } from '../../text/xml.js'
import { type DependencyGroup, type PackageEntry, type PassedProperties, readFields } from '../entry.js'
import { normalRange } from '../range.js'

export interface FeedPage {
  offers: FeedOffer[]
  /** The link to the next page, as it is written. */
  next: string | undefined
}

export interface FeedOffer {
  entry: PackageEntry
  /** ISO 8601. */
  publishedAt: string | undefined
  /** The link to the package, as it is written. */
  link: string | undefined
  hash: { algorithm: string; value: string }
  /** What the upstream says. undefined: it does not say. */
  isLatest: boolean | undefined
  isAbsoluteLatest: boolean | undefined
  downloads: number | undefined
}

/** The properties that version 3 has, too, with their names there. */
const FIELDS = {
  Title: 'title',
  Copyright: 'copyright',
  Description: 'description',
  IconUrl: 'iconUrl',
  Language: 'language',
  LicenseUrl: 'licenseUrl',
  MinClientVersion: 'minClientVersion',
  ProjectUrl: 'projectUrl',
  ReleaseNotes: 'releaseNotes',
  Tags: 'tags',
}
/** Feeds here make these from the records. */
const MADE_HERE =
  /^(?:Id|(?:Normalized)?Version|Authors|Summary|Is(?:Absolute)?LatestVersion|IsPrerelease|Listed|Published|PackageHash(?:Algorithm)?|RequireLicenseAcceptance)$/
/** These change with every download, and each check would record a new listing. */
const COUNTERS = /^(?:(?:Version)?DownloadCount|LastUpdated)$/

export const readFeedPage = reader({
  module: new URL('./nuget-feed.reader.js', import.meta.url),
  what: "The upstream's feed",
  mostBytes: 64 * 1024 * 1024,
  inPlaceBytes: 64 * 1024,
  read: (bytes: Buffer, _: undefined) => parseFeedPage(bytes),
})

/** Throws `invalid`. */
export function parseFeedPage(bytes: Uint8Array): FeedPage {
  const feed = parseXml(bytes, { elements: 1_000_000, depth: 20 }, "The upstream's feed")
  if (localName(feed) !== 'feed') throw new RegistryError('invalid', "The upstream's answer is no feed of packages")
  const next = named(feed, 'link').find(({ attributes }) => attributes.get('rel')?.toLowerCase() === 'next')
  return { offers: named(feed, 'entry').map(offerOf), next: next?.attributes.get('href') || undefined }
}

function offerOf(element: XmlNode): FeedOffer {
  const stated = (named(element, 'properties')[0]?.children ?? []).filter(({ text }) => text.trim() !== '')
  const texts = new Map(stated.map((one) => [localName(one), one.text]))
  const text = (name: string) => texts.get(name)?.trim()
  const flag = (name: string) => (texts.has(name) ? text(name)?.toLowerCase() === 'true' : undefined)
  const own = (name: string) => named(element, name)[0]?.text.trim() || undefined
  const authors = named(named(element, 'author')[0], 'name').map((name) => name.text.trim())
  const isHidden = /^190[01]-/.test(text('Published') ?? '')
  const fields = Object.entries(FIELDS).flatMap(([name, field]) => (texts.has(name) ? [[field, texts.get(name)]] : []))
  const entry = {
    ...readFields(Object.fromEntries(fields)),
    // Servers that are built on WCF have these three in the elements of Atom only.
    id: text('Id') ?? own('title') ?? '',
    summary: text('Summary') ?? own('summary'),
    authors: text('Authors') ?? authors.join(', '),
    version: text('Version') ?? '',
    listed: !isHidden && flag('Listed') !== false,
    requireLicenseAcceptance: flag('RequireLicenseAcceptance') === true,
    dependencyGroups: groupsOf(text('Dependencies') ?? ''),
    passedProperties: passedOf(stated),
  }
  return {
    entry,
    publishedAt: timeOf(text('Published')) ?? timeOf(text('Created')),
    link: named(element, 'content')[0]?.attributes.get('src'),
    hash: { algorithm: text('PackageHashAlgorithm') ?? 'SHA512', value: text('PackageHash') ?? '' },
    isLatest: flag('IsLatestVersion'),
    isAbsoluteLatest: flag('IsAbsoluteLatestVersion'),
    downloads: Number(text('DownloadCount')) || undefined,
  }
}

function passedOf(stated: readonly XmlNode[]): PassedProperties {
  const passed = stated.flatMap((one) => {
    const name = localName(one)
    const type = [...one.attributes].find(([attribute]) => attribute.endsWith(':type'))?.[1] ?? 'Edm.String'
    const isKept = !Object.hasOwn(FIELDS, name) && !MADE_HERE.test(name) && !COUNTERS.test(name)
    return isKept ? [[name, { type, value: one.text }]] : []
  })
  return Object.fromEntries(passed)
}

/** 'id:range:framework|…'. Nexus writes "null" for a part that is missing. */
function groupsOf(written: string): DependencyGroup[] {
  const groups = new Map<string, DependencyGroup>()
  for (const dependency of written === '' ? [] : written.split('|')) {
    const [id = '', ...others] = dependency.split(':').map((part) => part.trim())
    const [range = '', targetFramework = ''] = others.map((part) => (part.toLowerCase() === 'null' ? '' : part))
    const group = groups.get(targetFramework) ?? { ...(targetFramework && { targetFramework }), dependencies: [] }
    groups.set(targetFramework, group)
    if (id !== '') group.dependencies.push({ id, range: normalRange(range) ?? range })
  }
  return [...groups.values()]
}

/** A time without a zone is in UTC. */
function timeOf(written = ''): string | undefined {
  return plausibleTime(/(?:Z|[+-]\d\d:\d\d)$/.test(written) ? written : `${written}Z`)
}

function named(element: XmlNode | undefined, name: string): XmlNode[] {
  return element?.children.filter((one) => localName(one) === name) ?? []
}

/** Servers choose the prefixes of namespaces. */
function localName({ name }: XmlNode): string {
  return name.slice(name.lastIndexOf(':') + 1)
}
