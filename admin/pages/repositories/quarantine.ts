/** The quarantined versions, with their reasons, findings and files, and the forms that approve or reject them. */
import { decidedShape, quarantineList } from '../../../protocol/rest/shapes/quarantine.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, pager, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { address } from '../address.js'
import { assessmentBadge, readAssessment } from '../packages/assessment.js'
import type { AdminPage, FormResult, FormSubmission, PageContext } from '../page.js'
import { type QuarantinedVersion, reasonsOf, reviewView } from './review.js'
import { inWords } from './sections.js'

const NAMED = 3

const quarantine: AdminPage = {
  path: '/browse/{repository}/quarantine',
  tab: 'quarantine',
  maxFormBytes: 512 * 1024,
  show: async (context) => {
    const { rest, params, query, forms, path, nowMs, configures } = context
    const key = params.repository ?? ''
    if (query.has('path')) return { download: await download(key, context) }
    if (query.has('package'))
      return reviewView(context, (version) => configures(key) && decisionForms(context, version))
    const [state, after] = [query.get('state') === 'rejected' ? 'rejected' : undefined, query.get('after')]
    const found = await rest.get(api`/repositories/${key}/quarantine`, quarantineList, {
      state,
      after: after ?? undefined,
    })
    const chosen =
      configures(key) && found.items.length > 0 ? forms.selection('decide', 'Approve', { state }) : undefined
    // Each assessment may wait for the background readers, so they all wait at the same time.
    const badges = await Promise.all(found.items.map((one) => badgeOf(context, one)))
    const rows = found.items.map((one, i) =>
      row(
        html`${chosen?.box(boxOf(one), one.label)} <a href="${address.review(key, one)}">${shortened(one.label)}</a>`,
        reasonsOf(one),
        badges[i],
        one.bytes === undefined ? fileList(path, one) : bytes(one.bytes),
        one.by,
        ago(one.since, nowMs),
      ),
    )
    const other = state
      ? html`<a href="${path}">Quarantined versions</a>`
      : html`<a href="${path}?state=rejected">Rejected versions</a>`
    const columns = ['Version', 'Reason', 'Advisories', 'Files', state ? 'Rejected by' : 'Published by', 'Since']
    return {
      title: `Quarantine of ${key}`,
      content: html`<p class="note">${found.total > 0 && `Nobody can download ${count(found.total, state ? 'rejected version' : 'quarantined version')}. `}${other}</p>
${table(columns, rows, state ? 'No version was rejected.' : 'No version is quarantined.')}
${chosen && [chosen.form, !state && REJECTION]}${pager(path, { state }, found, after)}`,
    }
  },
  handlers: { decide },
}

export const quarantinePages: readonly AdminPage[] = [quarantine]

/** These fields belong to the form of the checkboxes. The reason is a text area, because Enter in a one-line field would approve. */
const REJECTION = html`<details class="change"><summary>Reject the chosen versions</summary><div class="fields">
<div class="field"><label for="rejection">Reason, which everybody is told who asks for them</label><textarea id="rejection" name="reason" rows="2" maxlength="800" form="chosen-decide"></textarea></div>
</div><p><button name="verdict" value="reject" form="chosen-decide">Reject chosen</button></p></details>`

function decisionForms({ forms }: PageContext, version: QuarantinedVersion): Content {
  const options = { of: boxOf(version), query: { package: version.package, version: version.version } }
  const rejection = () =>
    forms.form(
      'decide',
      { ...options, button: 'Reject', hidden: { verdict: 'reject' }, closed: 'Reject this version' },
      (fields) => fields.area('reason', 'Reason, which everybody is told who asks for it', { rows: 2 }),
    )
  return html`<div class="actions">${forms.form('decide', { ...options, button: 'Approve', isMain: true })}</div>${version.state === 'held' && rejection()}`
}

async function decide({ rest, params: { repository: key = '' }, form, chosen }: FormSubmission): Promise<FormResult> {
  const rejects = form.get('verdict') === 'reject'
  const versions: object[] = []
  await chosen(async (box) => versions.push(Object.fromEntries(new URLSearchParams(box))))
  const body = { versions, reason: rejects ? filledValue(form, 'reason') : undefined }
  const reply = await rest.send('POST', api`/repositories/${key}/quarantine/${rejects ? 'reject' : 'approve'}`, body)
  const { decided, failed } = decidedShape.parse(reply)
  const what =
    decided.length > NAMED ? count(decided.length, 'version') : inWords(decided.map(({ label }) => shortened(label)))
  const done = `${rejects ? 'Rejected' : 'Approved'} ${what}.`
  if (failed[0]) throw new RegistryError('conflict', `${done} ${failed[0].reason}`)
  return { redirect: `${address.repository(key)}/quarantine`, notice: done }
}

/** The checkbox carries a fingerprint of the files that the reviewer has seen. */
function boxOf({ package: name, version, fingerprint }: QuarantinedVersion): string {
  return String(new URLSearchParams({ package: name, version, fingerprint }))
}

async function badgeOf(context: PageContext, { package: name, version }: QuarantinedVersion): Promise<Content> {
  const assessment = await readAssessment(context, name, version)
  return assessment ? assessmentBadge(assessment) : 'not checked'
}

function download(key: string, { rest, query }: PageContext) {
  const asked = Object.fromEntries(['package', 'version', 'path'].map((name) => [name, query.get(name) ?? undefined]))
  return rest.raw(api`/repositories/${key}/quarantine/file`, asked)
}

function fileList(page: string, { package: name, version, files }: QuarantinedVersion): Content {
  const isPartlyNew = files.some(({ is_new }) => !is_new)
  const items = files.map(
    (file) =>
      html`<div><a href="${page}?${queryOf({ package: name, version, path: file.path })}">${shortened(file.path.split('/').at(-1) ?? '')}</a> <small>${bytes(file.size)}</small>${isPartlyNew && file.is_new && html` <span class="tag wait">new</span>`}</div>`,
  )
  return files.length > NAMED
    ? html`<details><summary>${count(files.length, 'file')}</summary>${items}</details>`
    : items
}

function shortened(text: string): string {
  return text.replace(/(sha\d+:[0-9a-f]{12})[0-9a-f]+$/, '$1…')
}
