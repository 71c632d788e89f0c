/**
 * RegistrationsBaseUrl: what each version is and needs, in order of versions. Long lists are divided into pages by ranges of versions, so
 * that a new version changes only the last page, and clients read only the pages that they need.
 */

import type { Package } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { AT, contentUrl, registrationUrl } from './address.js'
import { kindOf, readEntry, sees } from './entry.js'
import { type KnownVersion, knownVersion, knownVersions, noPackage } from './known.js'
import { idOf, packagePath } from './name.js'
import { shownFields } from './shown.js'
import { compareVersions } from './version.js'
import { vulnerabilitiesOf } from './vulnerabilities.js'

type RegistrationCall = RouteCall<{ registration: string; id: string }>

/** Up to this many versions are in the index itself, like in the public gallery. */
const MAX_INLINE = 128
const PAGE = 64

export async function readRegistration(call: RegistrationCall): Promise<Reply> {
  const id = idOf(call.params.id)
  return call.index(id, variantOf(call), async () => {
    const { about, versions } = await registered(call, id)
    const size = versions.length > MAX_INLINE ? PAGE : MAX_INLINE
    const items = []
    for (let at = 0; at < versions.length; at += size)
      items.push(await pageOf(call, versions.slice(at, at + size), versions.length <= MAX_INLINE))
    const url = `${urlOf(call, id)}/index.json`
    // The time tells readers that a page has changed.
    const document = { '@id': url, commitTimeStamp: about.modified, count: items.length, items }
    return {
      contentType: 'application/json',
      body: JSON.stringify(document),
      modified: changedAt(call, about.modified),
    }
  })
}

/** GET …/{id}/page/{lower}/{upper} */
export async function readPage(call: RouteCall<{ registration: string; id: string; lower: string; upper: string }>) {
  const { lower, upper } = call.params
  const id = idOf(call.params.id)
  return call.index(id, `${variantOf(call)} ${lower} ${upper}`, async () => {
    const { about, versions } = await registered(call, id)
    const isWithin = ({ record: { version } }: KnownVersion) =>
      (compareVersions(lower, version) ?? 1) <= 0 && (compareVersions(version, upper) ?? 1) <= 0
    const within = versions.filter(isWithin)
    if (within.length === 0) throw noPackage(id)
    return {
      contentType: 'application/json',
      body: JSON.stringify(await pageOf(call, within, true)),
      modified: changedAt(call, about.modified),
    }
  })
}

/** GET …/{id}/{version}.json */
export async function readLeaf(call: RouteCall<{ registration: string; id: string; leaf: string }>): Promise<Reply> {
  const asked = call.params.leaf.replace(/\.json$/, '')
  const { package: id, version } = await knownVersion(call.repository, call.params.id, asked)
  return call.index(id, `${variantOf(call)} ${version}`, async () => {
    const record = await knownVersion(call.repository, id, version)
    const { catalogEntry, ...leaf } = await leafOf(call, { record, entry: readEntry(record.meta) })
    const { listed, published } = catalogEntry
    return {
      contentType: 'application/json',
      body: JSON.stringify({ ...leaf, listed, published, catalogEntry }),
      modified: changedAt(call, record.publishedAt),
    }
  })
}

/** A registration names the advisories of its versions, so it changes with them. */
function variantOf(call: RegistrationCall): string {
  const audit = call.audit({ allowsGap: true })
  return audit ? `${call.params.registration} ${audit.stamp}` : call.params.registration
}

function changedAt(call: RegistrationCall, modified: string): string {
  const advised = call.audit({ allowsGap: true })?.changedAt ?? ''
  return advised > modified ? advised : modified
}

/** Throws `missing` when the client can use no version. */
async function registered(call: RegistrationCall, id: string): Promise<{ about: Package; versions: KnownVersion[] }> {
  const view = { prerelease: true, semver2: `/v3/${call.params.registration}` !== AT.oldRegistration }
  const about = await call.repository.package(id)
  const versions = (await knownVersions(call, id)).filter(({ entry }) => sees(view, kindOf(entry)))
  if (!about || versions.length === 0) throw noPackage(id)
  return { about, versions }
}

async function pageOf(call: RegistrationCall, versions: KnownVersion[], isInline: boolean) {
  const [first, last] = [versions[0], versions.at(-1)]
  if (!first || !last) throw new Error('a page has at least one version')
  const { package: id, version: lower } = first.record
  const upper = last.record.version
  const url = urlOf(call, id)
  return {
    '@id': `${url}/page/${lower}/${upper}`,
    '@type': 'catalog:CatalogPage',
    count: versions.length,
    lower,
    upper,
    parent: `${url}/index.json`,
    ...(isInline ? { items: await Promise.all(versions.map((version) => leafOf(call, version))) } : {}),
  }
}

async function leafOf(call: RegistrationCall, { record, entry }: KnownVersion) {
  const { package: id, version, publishedAt } = record
  const url = urlOf(call, id)
  const packageContent = contentUrl(call, packagePath(id, version))
  return {
    '@id': `${url}/${version}.json`,
    '@type': 'Package',
    catalogEntry: {
      ...shownFields(call, record, entry),
      passedProperties: undefined,
      '@id': `${url}/${version}.json`,
      '@type': 'PackageDetails',
      published: publishedAt,
      packageContent,
      vulnerabilities: await vulnerabilitiesOf(call, id, version, entry.vulnerabilities),
    },
    packageContent,
    registration: `${url}/index.json`,
  }
}

/** The URL of a package in the registration that the client reads. */
function urlOf(call: RegistrationCall, id: string): string {
  return registrationUrl(call, id, `/v3/${call.params.registration}`)
}
