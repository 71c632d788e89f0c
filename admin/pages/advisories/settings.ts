/** Where advisories come from, which of them block, and the exceptions from that. */

import type { z } from 'zod'
import { coverageInWords } from '../../../protocol/registry/advisories/coverage-words.js'
import {
  advisoryExceptionList,
  advisoryImportShape,
  advisoryPolicyShape,
  advisorySourceList,
  type advisorySourceShape,
  savedAdvisorySourceShape,
} from '../../../protocol/rest/shapes/advisories.js'
import { jobShape } from '../../../protocol/rest/shapes/jobs.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { filledValue, linesOf, listOf } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, moment, numbers, pager, row, table } from '../../table.js'
import { count, grouped } from '../../units.js'
import { type AdminPage, adminPath, type FormResult, type FormSubmission, type PageContext } from '../page.js'
import { closed, inWords } from '../repositories/sections.js'
import { NAME_HINT, newSourceForm } from './new-source.js'
import { ADVISORIES, ADVISORY_SETTINGS, advisoryLink } from './words.js'

type ShownSource = z.output<typeof advisorySourceShape>
type AdvisoryPolicy = z.output<typeof advisoryPolicyShape>

const BLOCKED = {
  malware: 'Malware only',
  critical: 'Malware and critical vulnerabilities',
  high: 'Malware, and vulnerabilities of high severity or more',
  moderate: 'Malware, and vulnerabilities of moderate severity or more',
  low: 'Malware and all rated vulnerabilities',
}

export const advisorySettingsPages: readonly AdminPage[] = [
  {
    path: ADVISORY_SETTINGS,
    link: { text: 'Advisory sources', for: 'auditor' },
    show: async (context) => {
      const { rest, administers } = context
      const { items } = await rest.get(api`/advisory-sources`, advisorySourceList)
      const policy = await rest.get(api`/advisory-policy`, advisoryPolicyShape)
      return {
        title: 'Advisory sources',
        ...(administers && {
          create: {
            text: 'New source',
            form: newSourceForm(
              context,
              items.map(({ name }) => name),
            ),
          },
        }),
        content: html`${sources(items, context)}${policySection(policy, context)}${await exceptions(context)}`,
      }
    },
    handlers: {
      create: async ({ rest, form }) => {
        const name = filledValue(form, 'name') ?? ''
        const saved = await rest.send('PUT', api`/advisory-sources/${name}`, { url: filledValue(form, 'url') })
        const { job } = savedAdvisorySourceShape.parse(saved)
        return { redirect: adminPath`/jobs/${job}`, notice: `Added the source ${name}. This job reads it.` }
      },
      update: async ({ rest }) => {
        const { id } = jobShape.parse(await rest.send('POST', api`/jobs`, { kind: 'advisories' }))
        return { redirect: adminPath`/jobs/${id}`, notice: 'Started the update.' }
      },
      upload,
      cover: saveCoverage,
      remove: async ({ rest, of }) => {
        await rest.send('DELETE', api`/advisory-sources/${of}`)
        return { redirect: ADVISORY_SETTINGS, notice: `Removed the source ${of} with its advisories.` }
      },
      policy: savePolicy,
      end: async ({ rest, of }) => {
        await rest.send('DELETE', api`/advisory-exceptions/${of}`)
        return { redirect: ADVISORY_SETTINGS, notice: 'Removed the exception.' }
      },
    },
  },
]

function sources(all: readonly ShownSource[], context: PageContext): Html {
  const { forms, administers, nowMs } = context
  const rows = all.map((source) => {
    const { name, url, advisories, malware, partial, changed_at, checked_at, problem, warning } = source
    return row(
      html`${name} <small>${url === null ? 'uploaded files' : new URL(url).host}</small>`,
      html`${coverageInWords(source.coverage)}${administers && coverageForm(source, context)}`,
      grouped(advisories),
      grouped(malware),
      grouped(partial),
      html`${ago(checked_at ?? changed_at, nowMs)}${problem !== null && html` <span class="tag bad">problem</span> <small>${problem}</small>`}${warning !== null && html` <span class="tag wait">outdated</span> <small>${warning}</small>`}`,
      administers && forms.form('remove', { button: 'Remove', of: name, label: `Remove ${name}`, danger: 'Remove' }),
    )
  })
  const columns = [
    'Source',
    'Covers',
    numbers('Advisories'),
    numbers('Malware'),
    numbers('Not fully evaluated'),
    'Updated',
    '',
  ]
  const empty =
    'There are no sources, so nothing is checked. A source is an archive of OSV advisories, at a URL or uploaded.'
  return html`<section>${table(columns, rows, empty)}
${all.length > 0 && html`<p><a href="${ADVISORIES}">Advisories that affect versions here</a></p>`}
${administers && all.some(({ url }) => url !== null) && forms.form('update', { button: 'Update now' })}
${administers && closed('Upload a file', uploadForm(context), forms.wasRefused('upload'))}</section>`
}

function coverageForm({ name, coverage }: ShownSource, { forms }: PageContext): Html {
  const declared = coverage.flatMap(({ ecosystem, covers, is_declared }) =>
    is_declared ? `${ecosystem} = ${covers}` : [],
  )
  return forms.form(
    'cover',
    { button: 'Save', of: name, label: `Save what ${name} covers`, closed: 'Declare' },
    (fields) =>
      fields.area('declared', 'What it covers', {
        value: declared.join('\n'),
        rows: 2,
        hint: 'One ecosystem on each line, such as npm = all or AlmaLinux = none. The others are vulnerabilities and malware. Empty: Cairn judges by the size of the archive',
      }),
  )
}

async function saveCoverage({ rest, form, of }: FormSubmission): Promise<FormResult> {
  const declared = linesOf(form, 'declared').map((line) => {
    const sides = line.split('=').map((side) => side.trim())
    if (sides.length !== 2) throw new RegistryError('invalid', `“${line}” is not of the form npm = all`)
    return sides
  })
  await rest.send('PUT', api`/advisory-sources/${of}/coverage`, { declared: Object.fromEntries(declared) })
  return { redirect: ADVISORY_SETTINGS, notice: `Saved what ${of} covers.` }
}

function uploadForm({ forms }: PageContext): Html {
  return forms.fileForm(
    'upload',
    {},
    (
      fields,
    ) => html`<div class="fields">${fields.text('name', 'Add it to the source', { required: true, value: 'files', hint: NAME_HINT })}
<div class="field"><label for="advisory-file">Zip archive or JSON document</label><input type="file" id="advisory-file" name="file" accept=".zip,.json" required></div>
<button class="main">Import</button></div>`,
  )
}

async function upload({ rest, form, file }: FormSubmission): Promise<FormResult> {
  const path = api`/advisory-sources/${filledValue(form, 'name') ?? ''}/files`
  const report = advisoryImportShape.parse(await rest.upload(path, {}, file?.content ?? nothing(), 'POST'))
  const { added, changed, unreadable, affected, blocked } = report
  const local = inWords([...new Set(report.blocked_local.map((one) => one.package))].slice(0, 3))
  const sentences = [
    `Imported ${grouped(added)} new and ${grouped(changed)} changed advisories.`,
    unreadable > 0 && `${count(unreadable, 'document')} could not be read.`,
    ...report.problems.map((problem) => `${problem}.`),
    `The source covers ${coverageInWords(report.coverage)}.`,
    `Newly affected: ${count(affected, 'version')}, ${grouped(blocked)} of them blocked.`,
    local && `Blocked in local repositories, among others: ${local}.`,
  ]
  return { redirect: ADVISORY_SETTINGS, notice: sentences.filter(Boolean).join(' ') }
}

async function* nothing(): AsyncIterable<Uint8Array> {}

function policySection({ block_from, own_names, releases }: AdvisoryPolicy, { forms, administers }: PageContext): Html {
  const placed = Object.entries(releases).map(([key, globs]) => `${key} = ${globs.join(', ')}`)
  const form = () =>
    forms.form('policy', { button: 'Save the policy' }, (fields) => [
      fields.radios('block_from', 'Block', Object.entries(BLOCKED), block_from),
      fields.area('own_names', 'Own names', {
        value: own_names.join('\n'),
        hint: 'Patterns, such as @acme/*. When malware is published elsewhere under the name of your package, its advisory names all versions. For these names, such an advisory does not block local repositories',
      }),
      fields.area('releases', 'Releases of distributions', {
        value: placed.join('\n'),
        rows: 2,
        hint: 'One repository on each line, such as debian-remote = Debian:12. Needed where versions do not tell their release',
      }),
    ])
  return html`<section><h2>Policy</h2><p>Blocked everywhere: <strong>${BLOCKED[block_from].toLowerCase()}</strong>. Other advisories are shown and reported.</p>
${own_names.length > 0 && html`<p>Own names: ${own_names.join(', ')}</p>`}${placed.length > 0 && html`<p>Releases: ${placed.join('; ')}</p>`}
${administers && closed('Change the policy', form(), forms.wasRefused('policy'))}</section>`
}

async function savePolicy({ rest, form }: FormSubmission): Promise<FormResult> {
  const releases = linesOf(form, 'releases').map((line) => {
    const [, key, globs] = /^([^\s=]+)\s*=\s*(\S.*)$/.exec(line) ?? []
    if (key === undefined || globs === undefined)
      throw new RegistryError('invalid', `“${line}” is not of the form repository = release`)
    return [key, globs.split(',').map((glob) => glob.trim())]
  })
  const policy = { block_from: filledValue(form, 'block_from'), own_names: listOf(form, 'own_names') }
  await rest.send('PATCH', api`/advisory-policy`, { ...policy, releases: Object.fromEntries(releases) })
  return { redirect: ADVISORY_SETTINGS, notice: 'Saved the policy.' }
}

async function exceptions({ rest, query, path, forms, administers }: PageContext): Promise<Content> {
  const after = query.get('after')
  const page = await rest.get(api`/advisory-exceptions`, advisoryExceptionList, { after: after ?? undefined })
  const rows = page.items.map((one) =>
    row(
      html`${advisoryLink(one.advisory)} <small>${one.reason}</small>`,
      `${one.package ?? 'Every package'} in ${one.repository ?? 'every repository'}`,
      one.owner,
      html`${moment(one.until)}${one.is_ended && html` <span class="tag">ended</span>`}`,
      administers &&
        forms.form('end', { button: 'Remove', of: one.id, label: `Remove the exception for ${one.advisory}` }),
    ),
  )
  const empty = 'There are no exceptions. They are made on the page of an advisory.'
  return html`<section><h2>Exceptions</h2>${table(['Advisory', 'For', 'Owner', 'Until', ''], rows, empty)}${pager(path, {}, page, after)}</section>`
}
