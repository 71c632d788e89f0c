/** The page with the users of a version or of an advisory's versions, with one button to block it everywhere and one to undo that. */
import type { z } from 'zod'
import { blockedShape, lockFileList, whoUsesShape } from '../../../protocol/rest/shapes/who-uses.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, listing, numbers, pager, row, table } from '../../table.js'
import { count, grouped } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type FormResult, type FormSubmission, type PageContext } from '../page.js'
import { digestsInWords, imagesAfterUnblock } from '../repositories/blocks.js'
import { ONLY_REPORT } from '../repositories/rule-list.js'
import { inWords } from '../repositories/sections.js'
import { gapsOf } from './assessment.js'
import { buildLink, outputLinks } from './builds.js'
import { containerSections, imagesByTag, tagsInWords, versionLink } from './containers.js'
import { similarNames } from './similar-names.js'

type Uses = z.output<typeof whoUsesShape>

const PATH = '/admin/who-uses'
/** Seven lists of this length stay below the size that a page may have. */
const SHOWN = 50
const EXAMPLES = html`<p class="note">Such as <code>log4j</code>, <code>left-pad@1.3.0</code>, <code>requests &lt;2.31</code> or <code>MAL-2026-1234</code>.</p>`

const whoUses: AdminPage = {
  path: PATH,
  link: { text: 'Who uses it?', for: 'user' },
  show: async (context) => {
    const { rest, query, forms, formats } = context
    const [q, format] = [filledValue(query, 'q'), filledValue(query, 'format')]
    const form = forms.filterForm('Find', query, (fields) => [
      fields.text('q', 'Package or advisory', { required: true }),
      fields.select('format', 'Format', [['', 'any'], ...formats.map(({ name, title }) => [name, title] as const)]),
    ])
    if (q === undefined)
      return { title: 'Who uses it?', content: html`${form}${listing(EXAMPLES, await savedLockFiles(context))}` }
    const uses = await rest.get(api`/who-uses`, whoUsesShape, { q, format, limit: String(SHOWN) })
    return { title: 'Who uses it?', content: html`${form}${listing(answer(q, uses, context))}` }
  },
  handlers: {
    block,
    unblock: (sent) => change(sent, 'unblock', 'Unblocked', {}),
  },
}

export const whoUsesPages: readonly AdminPage[] = [whoUses]

async function block(sent: FormSubmission): Promise<FormResult> {
  const { rest, form, of } = sent
  const [reason, onlyReports] = [form.get('reason') ?? '', form.has('only_reports')]
  if (!onlyReports && !form.has('sure')) {
    const query = { q: form.get('q') ?? '', format: of || undefined, limit: '1' }
    const [name] = (await rest.get(api`/who-uses`, whoUsesShape, query)).block_reach?.every_version_of ?? []
    if (name !== undefined)
      throw new RegistryError('invalid', `This blocks every version of ${name}. Confirm that, or name versions`)
  }
  const done = onlyReports ? 'Added a rule that only reports' : 'Blocked'
  return change(sent, 'block', done, { reason, only_reports: onlyReports })
}

async function change(
  { rest, form, of }: FormSubmission,
  verb: string,
  done: string,
  more: object,
): Promise<FormResult> {
  const asked = { q: form.get('q') ?? '', format: of || undefined }
  const reply = blockedShape.parse(await rest.send('POST', api`/who-uses/${verb}`, { ...asked, ...more }))
  const { repositories, blocked_images: blocked = [], unblocked_images: unblocked } = reply
  const images = unblocked
    ? imagesAfterUnblock(unblocked, blocked)
    : blocked.length > 0 && ` The block covers ${digestsInWords(blocked)}.`
  const where =
    repositories.length > 3 ? count(repositories.length, 'repository', 'repositories') : inWords(repositories)
  return {
    redirect: `${PATH}?${queryOf(asked)}`,
    notice: `${done} ${asked.q} in ${where || 'no repository'}.${images || ''}`,
  }
}

async function savedLockFiles({ rest, query, path, nowMs }: PageContext): Promise<Content> {
  const after = query.get('after')
  const page = await rest.get(api`/lock-files`, lockFileList, { after: after ?? undefined })
  const rows = page.items.map((one) =>
    row(one.name, one.repository, one.owner, one.project ?? '—', ago(one.saved_at, nowMs)),
  )
  const empty = html`Builds save theirs with <code>cairn lock-file save</code>, so that the answer includes them.`
  return html`<section><h2>Saved lock files</h2>${table(['Lock file', 'Repository', 'Owner', 'Project', 'Saved'], rows, empty)}${pager(path, {}, page, after)}</section>`
}

function answer(q: string, uses: Uses, context: PageContext): Content {
  const { advisories, dependents, indirect_dependents: indirect, builds, lock_files: lockFiles, projects } = uses
  const section = (title: string, content: Content) => html`<section><h2>${title}</h2>${content}</section>`
  const similar = similarNames(uses, context)
  const isMiss = uses.outcome === 'unknown' && uses.similar.length > 0 && foundInWords(uses).length === 0
  if (isMiss)
    return [
      html`<p role="status"><strong>No use of exactly ${q} was found, but packages with similar names are in use.</strong></p>`,
      similar,
      caveats(uses),
      context.administers &&
        uses.formats.length === 1 &&
        html`<details class="more"${context.forms.typed('block') && html` open`}><summary>Block exactly ${q}</summary>${blocking(q, uses, context)}</details>`,
      uses.downloaders?.length ? section('Who downloaded it', downloaderTable(uses, context)) : undefined,
    ]
  return [
    advisories.map((one) => html`<p><strong>${one.id}</strong> (${one.severity}): ${one.summary}</p>`),
    html`<p role="status"><strong>${summary(uses)}</strong></p>`,
    uses.outcome !== 'found' && similar,
    caveats(uses),
    context.administers && blocking(q, uses, context),
    projects.length > 0 &&
      html`<p>Projects: ${projects.map((key, i) => html`${i > 0 && ', '}<a href="${adminPath`/projects/${key}`}">${key}</a>`)}</p>`,
    section('In the repositories', storedTable(uses, context)),
    containerSections(uses),
    dependents.length > 0 && section('Packages that need it', dependentTable(uses)),
    indirect.length > 0 && section('Packages that need it through others', indirectTable(uses)),
    builds.length > 0 && section('Builds that used it', buildTable(uses, context)),
    lockFiles.length > 0 && section('Lock files that name it', lockFileTable(uses, context)),
    context.audits && section('Who downloaded it', downloaderTable(uses, context)),
    uses.outcome === 'found' && similar,
  ]
}

function summary(uses: Uses): string {
  const found = foundInWords(uses)
  if (uses.outcome === 'clean') return 'Nothing that you may see has, needs or contains it.'
  if (found.length === 0) return 'No use was found, but it is not known whether there is one.'
  return `${uses.outcome === 'found' ? 'Found' : 'Perhaps'} ${inWords(found)}.`
}

function foundInWords(uses: Uses): string[] {
  const {
    held,
    images,
    dependents,
    indirect_dependents: indirect,
    builds,
    lock_files: lockFiles,
    has_more: hasMore,
  } = uses
  const lists = [
    [held, 'stored version', 'stored versions'],
    [imagesByTag(images), 'image', 'images'],
    [uses.containing_packages, 'package that contains it', 'packages that contain it'],
    [dependents, 'version that needs it', 'versions that need it'],
    [indirect, 'that needs it through others', 'that need it through others'],
    [builds, 'build', 'builds'],
    [lockFiles, 'lock file', 'lock files'],
  ] as const
  return lists.flatMap(([{ length }, one, many]) =>
    length === 0 ? [] : `${hasMore && length === SHOWN ? 'at least ' : ''}${count(length, one, many)}`,
  )
}

function caveats({ gaps, examined, has_more, unread_images, unread_packages, silent_nodes }: Uses): Content {
  const sentences = [
    has_more && 'Long lists are cut; the command cairn who-uses shows more.',
    unread_images > 0 && `The contents of ${count(unread_images, 'image')} are not known.`,
    unread_packages > 0 && `The contents of ${count(unread_packages, 'package')} are not known.`,
    silent_nodes > 0 && `${count(silent_nodes, 'node')} did not answer.`,
  ].filter(Boolean)
  const notice = sentences.length > 0 && html`<p class="notice">${sentences.join(' ')}</p>`
  return [notice, gapsOf({ gaps, examined, gap_count: gaps.length })]
}

/** A package of the same name in another ecosystem is another package, so each format has its own button. */
function blocking(q: string, uses: Uses, context: PageContext): Content {
  const { advisories, formats, held, blocked_in: blocked, partly_blocked_in: partly, blocked_earlier: earlier } = uses
  const { forms, query, path } = context
  if (advisories.length === 0 && formats.length !== 1) {
    const links = formats.map(
      (format) => html` <a href="${path}?${queryOf({ q, format })}">${context.formatOf(format)}</a>`,
    )
    return html`<p class="note">To block it, choose its format.${links}</p>`
  }
  const of = advisories.length > 0 ? (query.get('format') ?? '') : (formats[0] ?? '')
  const options = { of, hidden: { q }, query: Object.fromEntries(query) }
  const states = [
    blocked.length > 0 && html`<p>It is blocked in ${inWords(blocked)}.</p>`,
    partly.length > 0 && html`<p class="notice">It is only partly blocked in ${inWords(partly)}.</p>`,
    earlier.length > 0 && html`<p>The tag has moved. Its block still refuses ${digestsInWords(earlier)}.</p>`,
  ].filter(Boolean)
  const lift = uses.can_unblock
    ? forms.form('unblock', { ...options, button: 'Unblock everywhere' })
    : html`<p class="note">The block was made for another index or platform. Each repository's rules name it.</p>`
  const undo = [
    uses.name_blocked_in.length > 0 && html`<p>All its versions are blocked in ${inWords(uses.name_blocked_in)}.</p>`,
    states.length > 0 && [states, lift],
  ]
  const isServed = held.some(({ refusal, is_certain }) => is_certain && !refusal)
  if (blocked.length > 0 && partly.length === 0 && !isServed) return undo
  const { repositories = [], every_version_of: names = [] } = uses.block_reach ?? {}
  const form = forms.form('block', { ...options, button: 'Block everywhere', isMain: true }, (fields) => [
    html`<p class="note">The block becomes a rule of the registry. It applies in ${inWords([...repositories, 'every repository of the format that is made later'])}.</p>`,
    fields.text('reason', 'Reason that clients are told', {
      required: true,
      value: advisories[0]?.summary || (names.length > 0 ? '' : 'Malicious'),
    }),
    names.length > 0 && fields.check('sure', `Block every version of ${inWords(names)}`),
    fields.check('only_reports', ONLY_REPORT),
  ])
  return [undo, form]
}

function storedTable({ held }: Uses, { nowMs }: PageContext): Content {
  const rows = held.map((one) =>
    row(
      versionLink(one, tagsInWords(one) || one.version),
      one.repository,
      one.refusal
        ? html`<a href="${address.why(one.repository, one.package, one.version)}">refused</a>`
        : html`<strong>served</strong>`,
      grouped(one.downloads),
      one.downloaded_since ?? '—',
      ago(one.downloaded_at, nowMs),
      one.nodes === null ? 'not asked' : one.nodes.join(', ') || '—',
    ),
  )
  const columns = ['Version', 'Repository', 'Now', numbers('Downloads'), 'Since', 'Last', 'Cached at']
  return table(columns, rows, 'No local or remote repository that you may see stores it now.')
}

function dependentTable({ dependents }: Uses): Content {
  const rows = dependents.map((one) => row(versionLink(one), one.repository, `${one.needs} ${one.range}`, one.kind))
  return table(['Version', 'Repository', 'Needs', 'Kind'], rows, '')
}

function indirectTable({ indirect_dependents: dependents }: Uses): Content {
  const rows = dependents.map((one) => {
    const path = [...one.through.map((step) => `${step.package} ${step.version}`), one.needs]
    return row(versionLink(one), one.repository, path.join(' → '), one.kind)
  })
  return table(['Indirect dependent', 'Repository', 'Through', 'Kind'], rows, '')
}

function buildTable({ builds }: Uses, { nowMs }: PageContext): Content {
  const rows = builds.map((one) => {
    const inputs = one.inputs.map((input, i) => html`${i > 0 && ', '}${versionLink(input)}`)
    return row(buildLink(one), inputs, outputLinks(one), ago(one.started_at, nowMs))
  })
  return table(['Build', 'Inputs', 'Outputs', 'Started'], rows, '')
}

function lockFileTable({ lock_files: files }: Uses, { nowMs }: PageContext): Content {
  const rows = files.map((one) =>
    row(one.name, `${one.names.package} ${one.names.version}`, one.owner, one.project ?? '—', ago(one.saved_at, nowMs)),
  )
  return table(['Lock file', 'Names', 'Owner', 'Project', 'Saved'], rows, '')
}

function downloaderTable({ downloaders }: Uses, { nowMs }: PageContext): Content {
  if (downloaders === null)
    return html`<p class="empty">That is not recorded. <a href="/admin/safeguards">Safeguards</a> can switch it on.</p>`
  const rows = downloaders.map((one) =>
    row(
      one.user ?? 'no log-in',
      one.address,
      `${one.package} ${one.version}`,
      grouped(one.count),
      ago(one.downloaded_at, nowMs),
    ),
  )
  const empty =
    'No downloader is on record. Downloads from before the record began, or that it no longer keeps, are missing.'
  return table(['User', 'Address', 'Version', numbers('Downloads'), 'Last'], rows, empty)
}
