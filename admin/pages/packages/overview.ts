/** What a package is and how to install it: README, commands, facts and downloads. */

import { statisticsShape } from '../../../protocol/rest/shapes/statistics.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { copyable, copyableLines } from '../../copy.js'
import { type Content, type Html, html } from '../../html.js'
import { renderMarkdown } from '../../markdown.js'
import { api } from '../../rest.js'
import { properties } from '../../table.js'
import { bytes, grouped } from '../../units.js'
import { address } from '../address.js'
import { clientTabs } from '../client-tabs.js'
import type { PageContext } from '../page.js'
import { releasesOfVersion } from '../releases/of-version.js'
import { shellLinks } from '../shell-choice.js'
import { buildsOfVersion } from './builds.js'
import { downloadChart } from './downloads.js'
import { glance } from './glance.js'
import type { OpenPackage } from './head.js'
import { recentHistory } from './history.js'
import { imageSections } from './image.js'
import { pluginFacts } from './plugin-facts.js'
import { readmeOf } from './readme.js'
import { versionSboms } from './sbom.js'
import { linked, readVerdict, verdictSection } from './signatures.js'
import { clipped, isImage, type PackageVersion, stateOf } from './version.js'
import { versionsInUse } from './versions.js'

const DAYS = 90
const MOST_PEOPLE = 5
const LINKS = {
  homepage: 'Home page',
  source: 'Source code',
  issues: 'Issues',
  documentation: 'Documentation',
} as const

export async function overviewTab(context: PageContext, open: OpenPackage): Promise<Html> {
  const { version } = open
  const verdict = await readVerdict(context, version)
  const story = isImage(version) ? await imageSections(context, open) : await readme(context, version)
  const risk = version.facts.warning && html`<p class="notice">${clipped(version.facts.warning, 1000)}</p>`
  return html`${warning(version)}${risk}${await glance(context, open, verdict)}<div class="package">
<div>${installs(context, version)}${await versionsInUse(context, open)}${story}</div>
<div>${about(open)}${await downloads(context, version)}${await recentHistory(context, open)}${verdict && verdictSection(verdict)}${verdict?.state !== 'verified' && provenance(version)}${await releasesOfVersion(context, version)}${await buildsOfVersion(context, version)}${await versionSboms(context, version)}${await pluginFacts(context, version)}</div>
</div>`
}

function warning(version: PackageVersion): Content {
  const state = stateOf(version)
  if (!state) return undefined
  const { repository, package: name, refusal } = version
  return refusal
    ? html`<p class="notice">No version of it can be used at the moment: ${state.reason}. <a href="${address.why(repository, name)}">Why, and who can change it</a></p>`
    : html`<p class="notice"><strong>This version is ${state.word}.</strong> ${clipped(state.reason, 1000)}</p>`
}

/** A long description takes the place of a missing README, since the head shows only its beginning. */
async function readme({ rest, client }: PageContext, version: PackageVersion): Promise<Html> {
  const description = version.facts.description ?? ''
  try {
    const found =
      (await readmeOf(rest, version)) ??
      (clipped(description) !== description && { text: description, isMarkdown: false })
    if (!found) return html`<p class="empty">No README was found in this version.</p>`
    return html`<article class="readme${!found.isMarkdown && ' plain'}" aria-label="README" hx-ignore>${await renderMarkdown(found, client)}</article>`
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    return html`<p class="empty">The README cannot be read: ${error.message}.</p>`
  }
}

function installs(
  context: PageContext,
  { installs: commands, installs_from: source, repository }: PackageVersion,
): Content {
  if (commands.length === 0) return undefined
  const clients = commands.map(({ client, text }) => ({
    client,
    content: copyableLines(text, `Install with ${client}`),
  }))
  return html`<section class="install" aria-label="Install">${clientTabs(clients)}${shellLinks(context)}
<p class="note">${source !== repository && html`From <a href="${address.repository(source)}">${source}</a>, which has this package and looks for its dependencies, too. `}<a href="${address.repository(source)}/connect">Connect a client, or get a token</a></p></section>`
}

function about({ version, part }: OpenPackage): Html {
  const { published_by, published_from, bytes: size, platforms, properties: own } = version
  const { facts } = part ?? version
  const publisher = html`${published_by ?? 'not known'}${published_from !== null && ` at ${published_from}`}`
  const links = Object.entries(LINKS).flatMap(([name, text]) => {
    const url = version.facts.links[name as keyof typeof LINKS] ?? facts.links[name as keyof typeof LINKS]
    return url === null ? [] : [html`<li><a href="${url}" rel="noopener noreferrer nofollow">${text}</a></li>`]
  })
  const known: [string, Content][] = [
    ['Publisher', publisher],
    ['Size', size === null ? '—' : bytes(size)],
  ]
  if (platforms.length > 0) known.push(['Platforms', clipped(platforms.join(', '))])
  if (facts.authors.length > 0) known.push(['Authors', clipped(peopleOf(facts.authors))])
  if (facts.keywords.length > 0) known.push(['Keywords', clipped(facts.keywords.join(', '))])
  return html`<section><h2>About</h2>${properties(...known, ...Object.entries(own))}${links.length > 0 && html`<ul class="links">${links}</ul>`}${isImage(version) && html`<details class="more"><summary>Digest</summary>${copyable(version.id, 'Digest')}</details>`}</section>`
}

/** Names, without e-mail addresses and home pages. */
function peopleOf(authors: readonly string[]): string {
  const names = authors
    .slice(0, MOST_PEOPLE)
    .map((author) => author.replace(/(?<!\s)\s*(?:<[^<>]*>|\([^()]*\))/g, '') || author)
  return names.join(', ') + (authors.length > MOST_PEOPLE ? ` and ${authors.length - MOST_PEOPLE} more` : '')
}

async function downloads({ rest, nowMs }: PageContext, { repository, files }: PackageVersion): Promise<Content> {
  const [file] = files
  if (!file) return undefined
  const known = await rest.find(api`/repositories/${repository}/statistics`, statisticsShape, {
    path: file.path,
    days: String(DAYS),
  })
  if (!known || known.total === 0) return undefined
  return html`<section><h2>Downloads</h2><p><span class="value">${grouped(known.total)}</span> <small>of this version</small></p>${downloadChart(known.days, DAYS, nowMs)}</section>`
}

const CHECKED = {
  signature:
    'The attestation is about this file, and signed with the key of its certificate. Clients check whose certificate that is.',
  file: 'The attestation is about this file. Clients check its signature.',
  nothing: 'The attestation does not fit the file.',
}

/** The builder and the source of a version, as its attestations name them. */
function provenance({ provenance: known }: PackageVersion): Content {
  if (known === null) return section(html`<p>The attestations cannot be read at the moment.</p>`)
  // The files of a version usually come from one build.
  const builds = new Map(known.map((one) => [JSON.stringify(one), one]))
  if (builds.size === 0) return undefined
  return section(
    html`${[...builds.values()].map(({ signer, repository, commit, checked }) => {
      const facts: [string, Content][] = [['Signed as', signer ?? 'not stated']]
      if (repository !== null) facts.push(['Source', linked(repository)])
      if (commit !== null) facts.push(['Commit', html`<code class="sum">${commit}</code>`])
      return html`${properties(...facts)}<p class="note">${CHECKED[checked]}</p>`
    })}`,
  )
}

function section(content: Html): Html {
  return html`<section><h2>Provenance</h2>${content}</section>`
}
