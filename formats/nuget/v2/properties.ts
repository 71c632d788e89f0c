/** What version 2 says about one version of a package. The same table makes the entries of feeds, `$metadata`, and the names in filters. */

import { stringIn } from '../../text/json.js'
import { licenceOf, type PackageEntry, writeEntry } from '../entry.js'
import { isPrerelease, parseVersion, writeVersion } from '../version.js'

export interface FeedVersion {
  /** The version as in records. */
  key: string
  entry: PackageEntry
  /** ISO 8601; undefined: not known. */
  publishedAt: string | undefined
  /** In bytes. */
  size: number | undefined
  /** The newest stable version, and the newest of all. */
  isLatest: boolean
  isAbsoluteLatest: boolean
}

export type PropertyValue = string | number | boolean | undefined

interface Property {
  type: 'String' | 'Boolean' | 'DateTime' | 'Int64'
  of(version: FeedVersion): PropertyValue
}

/** Clients take versions of this year for unlisted ones. */
const UNLISTED = '1900-01-01T00:00:00'

const stated = (name: string): Property => ({ type: 'String', of: ({ entry }) => stringIn(entry[name]) || undefined })
const flag = (of: (version: FeedVersion) => boolean): Property => ({ type: 'Boolean', of })
const time = (of: (version: FeedVersion) => string | undefined): Property => ({
  type: 'DateTime',
  of: (version) => of(version)?.replace(/Z$/, ''),
})

export const PROPERTIES: ReadonlyMap<string, Property> = new Map(
  Object.entries({
    Id: stated('id'),
    Version: stated('version'),
    NormalizedVersion: { type: 'String', of: ({ key, entry }) => normalised(entry.version) ?? key },
    Title: { type: 'String', of: ({ entry }) => stringIn(entry.title) || entry.id },
    Authors: stated('authors'),
    Copyright: stated('copyright'),
    Created: time(({ publishedAt }) => publishedAt),
    Dependencies: { type: 'String', of: ({ entry }) => dependenciesOf(entry) },
    Description: stated('description'),
    IconUrl: stated('iconUrl'),
    IsLatestVersion: flag(({ isLatest }) => isLatest),
    IsAbsoluteLatestVersion: flag(({ isAbsoluteLatest }) => isAbsoluteLatest),
    IsPrerelease: flag(({ entry }) => isPrerelease(parseVersion(entry.version) ?? { labels: [] })),
    Language: stated('language'),
    LastUpdated: time(({ publishedAt }) => publishedAt),
    LicenseNames: { type: 'String', of: ({ entry }) => licenceOf(writeEntry(entry)) || undefined },
    LicenseUrl: stated('licenseUrl'),
    Listed: flag(({ entry }) => entry.listed),
    MinClientVersion: stated('minClientVersion'),
    PackageHash: stated('packageHash'),
    PackageHashAlgorithm: stated('packageHashAlgorithm'),
    PackageSize: { type: 'Int64', of: ({ size }) => size },
    ProjectUrl: stated('projectUrl'),
    Published: time(({ entry, publishedAt }) => (entry.listed ? publishedAt : UNLISTED)),
    ReleaseNotes: stated('releaseNotes'),
    RequireLicenseAcceptance: flag(({ entry }) => entry.requireLicenseAcceptance === true),
    Summary: stated('summary'),
    // Clients look for a tag with a space on either side.
    Tags: { type: 'String', of: ({ entry: { tags } }) => (tags.length === 0 ? undefined : ` ${tags.join(' ')} `) },
  } satisfies Record<string, Property>),
)

/** The labels keep their case, and PowerShell names files after them. */
function normalised(version: string): string | undefined {
  const parsed = parseVersion(version)
  return parsed && writeVersion({ ...parsed, metadata: '' })
}

/** 'id:range:framework|…'. A framework without dependencies has an entry of its own. */
function dependenciesOf({ dependencyGroups }: PackageEntry): string {
  return dependencyGroups
    .flatMap(({ targetFramework = '', dependencies }) =>
      dependencies.length === 0
        ? [`::${targetFramework}`]
        : dependencies.map(({ id, range }) => `${id}:${range}:${targetFramework}`),
    )
    .join('|')
}
