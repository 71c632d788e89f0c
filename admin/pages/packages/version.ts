/** One version of a package as REST describes it, and the links and tabs that its pages share. */
import type { z } from 'zod'
import type { versionRowShape, versionShape } from '../../../protocol/api/shapes/packages.js'
import { type Content, type Html, html } from '../../html.js'
import { queryOf } from '../../rest.js'
import { moment } from '../../table.js'
import { address } from '../address.js'

export type VersionRow = z.output<typeof versionRowShape>
export type PackageVersion = z.output<typeof versionShape>

export const PACKAGE_TABS = [
  ['overview', 'Overview'],
  ['versions', 'Versions'],
  ['dependencies', 'Dependencies'],
  ['files', 'Files'],
] as const
export type PackageTab = (typeof PACKAGE_TABS)[number][0]

/**
 * `asked`: the version in the address of the page, so that the tabs stay at the newest one if none was chosen. `audits`: whether the visitor may
 * read the audit trail.
 */
export function packageTabs(
  { repository, package: name }: PackageVersion,
  current: PackageTab,
  asked?: string,
  audits = false,
): Html {
  const tabs = PACKAGE_TABS.map(([tab, title]) => {
    const link = address.package(repository, name, asked, tab === 'overview' ? undefined : tab)
    return html`<a href="${link}"${tab === current && html` aria-current="page"`}>${title}</a>`
  })
  return html`<nav class="tabs" aria-label="${name}">${tabs}<a href="${address.compare(repository, name, asked)}">Compare</a><a href="${address.why(repository, name, asked)}">Access</a>${audits && html`<a href="/admin/audit?${queryOf({ repository, package: name })}">History</a>`}</nav>`
}

/** The name to show for a version. For an image, this is a tag, or the beginning of its digest. */
export function nameOf({ version, tags }: Pick<VersionRow, 'version' | 'tags'>): string {
  return /^sha\d+:/.test(version) ? (tags[0] ?? `${version.slice(0, 19)}…`) : version
}

const REFUSED = {
  blocked: 'blocked',
  cooldown: 'waiting',
  reserved: 'reserved',
  withdrawn: 'withdrawn',
  held: 'held for review',
  rejected: 'rejected',
} as const

/** Crosses out what nobody can get, and says why. */
export function unlessRefused(refusal: VersionRow['refusal'], name: Content): Html {
  if (refusal === null) return html`${name}`
  const until = refusal.until !== null && html` until ${moment(refusal.until)}`
  return html`<s>${name}</s> <span class="tag bad">${REFUSED[refusal.rule]}${until}</span> <small>${refusal.reason}</small>`
}

/** Tags, and marks for what clients avoid. */
export function marks({ version, tags, deprecated, withdrawn }: VersionRow): Html {
  const others = tags.filter((tag) => tag !== nameOf({ version, tags }))
  return html`${others.map((tag) => html` <span class="tag good">${tag}</span>`)}${deprecated !== null && html` <span class="tag wait">deprecated</span>`}${withdrawn !== null && html` <span class="tag bad">withdrawn</span>`}`
}
