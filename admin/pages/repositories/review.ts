/** One quarantined or rejected version, for its reviewers: its findings, what differs from the version before it, and what its files contain. */
import type { z } from 'zod'
import type { VersionKey } from '../../../protocol/contract/records/packages.js'
import { contentsShape } from '../../../protocol/rest/shapes/contents.js'
import { quarantineChanges } from '../../../protocol/rest/shapes/quarantine.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, numbers, pager, properties, row, table } from '../../table.js'
import { bytes } from '../../units.js'
import { address } from '../address.js'
import { assessmentBadge, gapsOf, readAssessment } from '../packages/assessment.js'
import { changedDependencies } from '../packages/changed-facts.js'
import { changesIn } from '../packages/changes.js'
import { type ChangedFile, changedFileTable } from '../packages/compare.js'
import { type ContentLinks, contentOf } from '../packages/contents.js'
import { findingsOf } from '../packages/glance.js'
import type { PageContext, PageView } from '../page.js'

type QuarantineChanges = z.output<typeof quarantineChanges>
export type QuarantinedVersion = QuarantineChanges['version']
/** `from`: the version that the quarantined one is compared with. */
type Side = 'from' | 'to'

const PER_PAGE = '100'

/** `decision`: the forms that approve or reject the version. */
export async function reviewView(
  context: PageContext,
  decision: (version: QuarantinedVersion) => Content,
): Promise<PageView> {
  const { rest, params, query, path, nowMs } = context
  const key = params.repository ?? ''
  const asked = { package: query.get('package') ?? '', version: query.get('version') ?? '' }
  if (query.has('file')) return insideView(context, key, asked)
  const after = query.get('after')
  const found = await rest.get(api`/repositories/${key}/quarantine/changes`, quarantineChanges, {
    ...asked,
    after: after ?? undefined,
    limit: PER_PAGE,
  })
  const { version, from, to } = found
  const stored = new Set(version.files.map((file) => file.path))
  const named = found.tree ?? version.files.map((file) => ({ ...file, name: file.path }))
  const files = named.map(({ name, path: file, size }) =>
    row(
      stored.has(file) ? html`<a class="subject" href="${address.review(key, version, { file })}">${name}</a>` : name,
      bytes(size),
    ),
  )
  const licence =
    from && from.licence !== to.licence
      ? `${to.licence ?? 'none'}, before: ${from.licence ?? 'none'}`
      : (to.licence ?? '—')
  const changes = from
    ? html`<section><h2>Changes since ${from.version === to.version ? 'it was last usable' : from.version}</h2>${changedFileTable(found, (change) => linkOf(key, version, change))}${pager(path, asked, found, after)}</section>`
    : html`<p class="empty">No earlier version is stored and usable, so there is nothing to compare it with.</p>`
  return {
    title: `Review of ${version.label}`,
    trail: [{ text: 'Quarantine', path }],
    content: html`<h2>${version.label}</h2>${properties(
      [version.state === 'held' ? 'Quarantined' : 'Rejected', ago(version.since, nowMs)],
      ['Reason', reasonsOf(version)],
      ['Licence', licence],
    )}${await findingsSection(context, version)}${changes}${changedDependencies({ facts: from ?? { dependencies: [] } }, { facts: to })}
<section><h2>Files</h2>${table(['File', numbers('Size')], files, 'It has no files.')}</section>${decision(version)}`,
  }
}

async function findingsSection(context: PageContext, { package: name, version }: VersionKey): Promise<Content> {
  const assessment = await readAssessment(context, name, version)
  if (!assessment) return undefined
  const blocked =
    assessment.blocks.some(({ relation }) => relation === 'itself') &&
    html`<p class="problem" role="alert">A rule blocks this version. An approval does not lift the block.</p>`
  const findings = await findingsOf(context, name, version || undefined, assessment)
  return html`<section><h2>Advisories</h2><p>${assessmentBadge(assessment)}</p>${blocked}${findings}${gapsOf(assessment)}</section>`
}

export function reasonsOf({ reasons }: QuarantinedVersion): Content {
  return reasons.map(
    ({ validator, reason }) => html`<div>${validator !== null && html`<strong>${validator}:</strong> `}${reason}</div>`,
  )
}

function linkOf(key: string, version: VersionKey, { change, from, to }: ChangedFile): string | null {
  if (!to) return from && address.review(key, version, { file: from.path, entry: from.entry, side: 'from' })
  const old = change === 'changed' && from ? { old: from.path, old_entry: from.entry } : {}
  return address.review(key, version, { file: to.path, entry: to.entry, ...old })
}

/** A folder or a text in a file, or the lines of a text that have changed. */
async function insideView(context: PageContext, key: string, asked: VersionKey): Promise<PageView> {
  const { rest, query, path } = context
  const [file, entry, old] = [query.get('file') ?? '', query.get('entry') ?? '', query.get('old')]
  const read = (side: Side, place: { path: string; entry: string; after?: string | undefined }) =>
    rest.get(api`/repositories/${key}/quarantine/contents`, contentsShape, { ...asked, side, ...place })
  const linksOf = (side: Side, of: string): ContentLinks => ({
    download: side === 'to' ? address.review(key, asked, { path: of }) : address.download(key, of),
    inside: (more) => address.review(key, asked, { file: of, side, ...more }),
  })
  const side = query.get('side') === 'from' ? 'from' : 'to'
  const found = await read(side, { path: file, entry, after: query.get('after') ?? undefined })
  const content =
    old === null
      ? contentOf(context, found, linksOf(side, file))
      : await changesIn(
          context,
          [linksOf('from', old), linksOf('to', file)],
          [await read('from', { path: old, entry: query.get('old_entry') ?? '' }), found],
        )
  const trail = [
    { text: 'Quarantine', path },
    { text: `${asked.package} ${asked.version}`.trim(), path: address.review(key, asked) },
    ...(entry === '' ? [] : [{ text: file.split('/').at(-1) ?? '', path: address.review(key, asked, { file, side }) }]),
  ]
  return { title: entry || file, trail, content: html`<h2>${entry || file}</h2>${content}` }
}
