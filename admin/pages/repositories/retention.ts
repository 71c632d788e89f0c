/** Retention: rules that remove old versions, a preview of what they would remove, and what they have removed. */
import type { z } from 'zod'
import { projectShape } from '../../../protocol/api/shapes/projects.js'
import { policyShape, removalList, restoreJobShape, victimList } from '../../../protocol/api/shapes/retention.js'
import { RegistryError } from '../../../protocol/errors.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { moment, pager, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { type Policy, policyFields, policyOf, ruleInWords } from './retention-policy.js'

const PER_PAGE = 200

const ofRepository: AdminPage = {
  path: '/browse/{repository}/retention',
  tab: 'retention',
  show: async (context) => {
    const { rest, params, configures } = context
    const key = params.repository ?? ''
    const saved = await rest.get(api`/repositories/${key}/retention`, policyShape)
    const draft = draftOf(context)
    const may = configures(key)
    return {
      title: `Retention in ${key}`,
      content: html`${explanation}
${rulesInWords(saved, `No rules of ${key}'s own: only those of its project remove versions.`)}
<p><a href="${`${address.repository(key)}/retention/removed`}">What rules have removed, and how to bring it back</a></p>
${may && editor(draft.has('draft') ? policyOf(draft) : saved, context)}
${may && draft.has('draft') && (await preview(key, draft, context, 'policy'))}`,
    }
  },
  handlers: {
    save: async ({ rest, params, form }) => {
      const key = params.repository ?? ''
      await rest.send(
        'PUT',
        api`/repositories/${key}/retention`,
        policyOf(new URLSearchParams(form.get('fields') ?? '')),
      )
      return { redirect: `${address.repository(key)}/retention`, notice: 'saved' }
    },
  },
}

const ofProject: AdminPage = {
  path: '/admin/projects/{key}/retention',
  show: async (context) => {
    const { rest, params, query, manages } = context
    const known = await rest.get(api`/projects/${params.key ?? ''}`, projectShape)
    const saved = await rest.get(api`/projects/${known.key}/retention`, policyShape)
    const draft = draftOf(context)
    const shown = known.repositories.find((key) => key === query.get('in')) ?? known.repositories[0]
    const may = manages(known.key)
    return {
      title: `Retention in project ${known.name}`,
      content: html`${explanation}
<p class="note">These rules hold in all repositories of the project, besides their own rules.</p>
${rulesInWords(saved, 'The project has no rules.')}
${may && editor(draft.has('draft') ? policyOf(draft) : saved, context, known.repositories)}
${may && draft.has('draft') && (shown === undefined ? save(draft, context) : await preview(shown, draft, context, 'project_policy'))}`,
    }
  },
  handlers: {
    save: async ({ rest, params, form }) => {
      const key = params.key ?? ''
      await rest.send('PUT', api`/projects/${key}/retention`, policyOf(new URLSearchParams(form.get('fields') ?? '')))
      return { redirect: adminPath`/projects/${key}/retention`, notice: 'saved' }
    },
  },
}

const removed: AdminPage = {
  path: '/browse/{repository}/retention/removed',
  tab: 'retention',
  show: async ({ rest, params, query, path, forms, configures }) => {
    const [key, after] = [params.repository ?? '', query.get('after')]
    const wanted = { package: filledValue(query, 'package'), job: filledValue(query, 'job') }
    const found = await rest.get(api`/repositories/${key}/retention/removals`, removalList, {
      ...wanted,
      after: after ?? undefined,
    })
    const may = configures(key)
    const rows = found.items.map((one) =>
      row(
        one.package,
        one.version,
        one.rule,
        bytes(one.bytes),
        moment(one.removed_at),
        html`<a href="${path}?job=${one.job}">${one.job}</a>`,
      ),
    )
    const narrowed = [wanted.package, wanted.job && `job ${wanted.job}`].filter((words) => words !== undefined)
    return {
      title: `Removed from ${key}`,
      content: html`<h2>Removed by rules</h2><p class="note">Restored versions are left alone by the rules from then on. Versions whose files were deleted since cannot be restored.</p>
${forms.searchForm('Filter', query, (fields) => [fields.text('package', 'Package'), fields.text('job', 'Job')])}
${may && found.items.length > 0 && html`<div class="actions">${forms.form('restore', { button: narrowed.length > 0 ? `Restore all of ${narrowed.join(', ')}` : 'Restore everything', hidden: { package: wanted.package ?? '', job: wanted.job ?? '' } })}</div>`}
${table(['Package', 'Version', 'Removed by rule', 'Size', 'Removed (UTC)', 'Job'], rows, 'Rules have removed nothing.')}${pager(path, wanted, found, after)}`,
    }
  },
  handlers: {
    restore: async ({ rest, params, form }) => {
      const [job, name] = [filledValue(form, 'job'), filledValue(form, 'package')]
      const asked = { ...(job === undefined ? {} : { job }), ...(name === undefined ? {} : { package: name }) }
      const started = await rest.send('POST', api`/repositories/${params.repository ?? ''}/retention/restore`, asked)
      return { redirect: adminPath`/jobs/${restoreJobShape.parse(started).job}`, notice: 'started' }
    },
  },
}

export const retentionPages: readonly AdminPage[] = [ofRepository, ofProject, removed]

const explanation = html`<p class="note">Rules remove old versions once a day, after 03:00 UTC. A version goes when a rule concerns it and none of the rule's reasons keeps it.</p>`

function rulesInWords({ rules, keep_tags, keep_packages }: Policy, empty: string): Content {
  const rows = rules.map((rule) => row(rule.name, html`<div class="subject">${ruleInWords(rule)}</div>`))
  const kept = [...keep_tags.map((tag) => `tag ${tag}`), ...keep_packages]
  return html`${table(['Rule', 'Effect'], rows, empty)}${kept.length > 0 && html`<p>Always stays: ${kept.join(', ')}</p>`}`
}

/** The form sends its fields to the page itself, which shows what the rules would do before they are saved. */
function editor(policy: Policy, { forms, query }: PageContext, repositories: readonly string[] = []): Content {
  return html`<section><h2>Change the rules</h2>${forms.searchForm('Preview', new URLSearchParams(), (fields) => [
    policyFields(fields, policy),
    repositories.length > 1 && fields.select('in', 'Preview in', repositories, query.get('in') ?? undefined),
  ])}</section>`
}

/** `as`: whether the draft replaces the rules of the repository or those of its project. */
async function preview(
  key: string,
  draft: URLSearchParams,
  { rest, query, path, forms }: PageContext,
  as: 'policy' | 'project_policy',
): Promise<Content> {
  const after = query.get('after')
  const asked = { [as]: policyOf(draft), limit: PER_PAGE, ...(after === null ? {} : { after }) }
  let found: z.output<typeof victimList>
  try {
    found = await rest.ask(api`/repositories/${key}/retention/preview`, victimList, asked)
  } catch (error) {
    // The rules stay in the form, to be corrected.
    if (!(error instanceof RegistryError && error.kind === 'invalid')) throw error
    return html`<p class="problem" role="alert">${error.message}.</p>`
  }
  const rows = found.items.map((one) =>
    row(
      one.package,
      html`${one.version}${one.tags.length > 0 && html` <small>${one.tags.join(', ')}</small>`}`,
      one.rule,
      bytes(one.bytes),
      moment(one.published_at),
    ),
  )
  const freed = bytes(found.items.reduce((sum, one) => sum + one.bytes, 0))
  const isWhole = found.next === null && after === null
  const silent = found.silent_nodes.map(
    ({ node, since }) =>
      html`<p class="note">${node} has not reported its downloads${since !== null && html` since ${moment(since)}`}. Everything that it may serve counts as used.</p>`,
  )
  return html`<section id="preview"><h2>Preview in ${key}</h2>
<p>${isWhole ? `${count(found.items.length, 'version')} would go, which frees ${freed}.` : `On this page: ${count(found.items.length, 'version')}, ${freed}.`} Removed versions can be restored for ${count(found.restore_days, 'day')}; their files are deleted a day after that.</p>
${silent}${save(draft, { forms })}
${table(['Package', 'Version', 'Chosen by rule', 'Frees', 'Published (UTC)'], rows, 'Nothing would be removed.')}${pager(path, Object.fromEntries(draft), found, after)}</section>`
}

function save(draft: URLSearchParams, { forms }: Pick<PageContext, 'forms'>): Content {
  const options = { button: 'Save these rules', hidden: { fields: draft.toString() }, isMain: true }
  return html`<div class="actions">${forms.form('save', options)}</div>`
}

/** The fields of a draft, from the address or from a form that was refused; empty: there is none. */
function draftOf({ query, forms }: PageContext): URLSearchParams {
  const draft = new URLSearchParams(forms.typed('save')?.get('fields') ?? query)
  for (const other of ['after', 'said', 'seal']) draft.delete(other)
  return draft
}
