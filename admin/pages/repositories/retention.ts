/** Retention: rules that remove old versions. Every change is shown with what it would remove before it can be saved. */
import { projectShape } from '../../../protocol/rest/shapes/projects.js'
import { policyShape, victimList } from '../../../protocol/rest/shapes/retention.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Content, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, moment, numbers, pager, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { address } from '../address.js'
import { nameOf } from '../packages/version.js'
import { type AdminPage, adminPath, type FormSubmission, type PageContext } from '../page.js'
import { formatIn, repositoryOf } from './kinds.js'
import { draftFields, draftIn, policyOf } from './retention-draft.js'
import { removedByRulesPage } from './retention-removed.js'
import { exceptionsInWords, type Policy, type RuleSubject, ruleInWords, USUAL_RULES } from './retention-words.js'
import { card, sentences } from './sections.js'

const PER_PAGE = 100
/** A page has all the versions of its last package, which may be thousands. */
const MOST_ROWS = 1000

/** The rules of a repository or of a project. */
interface RuleOwner {
  saved: Policy
  subject: RuleSubject
  /** Whether the visitor may change the rules. */
  may: boolean
  /** The repositories that the rules hold in. */
  repositories: readonly string[]
  /** The field by which a preview replaces these rules. */
  field: 'policy' | 'project_policy'
}

const ofRepository: AdminPage = {
  path: '/browse/{repository}/retention',
  tab: 'retention',
  show: async (context) => {
    const { rest, params, configures } = context
    const key = params.repository ?? ''
    const saved = await rest.get(api`/repositories/${key}/retention`, policyShape)
    const known = await repositoryOf(rest, params)
    const subject = known.repo_type === 'remote' ? 'copies' : ((await formatIn(rest, known))?.versioning ?? 'numbers')
    const owner: RuleOwner = { saved, subject, may: configures(key), repositories: [key], field: 'policy' }
    return {
      title: `Retention in ${key}`,
      content:
        (await editor(owner, context)) ??
        html`${overview(owner, context)}${known.project !== undefined && (await inherited(known.project, subject, context))}
<p><a href="${address.repository(key)}/retention/removed">What rules have removed, and how to bring it back</a></p>`,
    }
  },
  handlers: {
    save: async ({ rest, params: { repository: key = '' }, form }) => {
      const saved = await save(api`/repositories/${key}/retention`, { rest, form })
      return { redirect: `${address.repository(key)}/retention`, notice: `${key} ${saved}` }
    },
  },
}

const ofProject: AdminPage = {
  path: '/admin/projects/{key}/retention',
  show: async (context) => {
    const { rest, params, manages } = context
    const { key, name, repositories } = await rest.get(api`/projects/${params.key ?? ''}`, projectShape)
    const saved = await rest.get(api`/projects/${key}/retention`, policyShape)
    const owner: RuleOwner = { saved, subject: 'mixed', may: manages(key), repositories, field: 'project_policy' }
    return {
      title: `Retention in project ${name}`,
      content: html`<p>These rules hold in all repositories of the project, besides their own rules.</p>
${(await editor(owner, context)) ?? overview(owner, context)}`,
    }
  },
  handlers: {
    save: async ({ rest, params: { key = '' }, form }) => {
      const saved = await save(api`/projects/${key}/retention`, { rest, form })
      return { redirect: adminPath`/projects/${key}/retention`, notice: `The project ${key} ${saved}` }
    },
  },
}

export const retentionPages: readonly AdminPage[] = [ofRepository, ofProject, removedByRulesPage]

/** Returns the end of the notice. */
async function save(path: string, { rest, form }: Pick<FormSubmission, 'rest' | 'form'>): Promise<string> {
  const policy = policyOf(new URLSearchParams(form.get('fields') ?? ''))
  await rest.send('PUT', path, policy)
  return `now has ${policy.rules.length === 0 ? 'no rules' : count(policy.rules.length, 'rule')} for retention.`
}

function overview({ saved, subject, may }: RuleOwner, { path }: PageContext): Content {
  const link = (query: Record<string, string>, text: string, label: string) =>
    html`<a class="way" href="${path}?${queryOf(query)}" aria-label="${text} ${label}">${text}</a>`
  const rules = saved.rules.map((rule) => ({
    text: html`${ruleInWords(rule, subject)} <small>${rule.name}</small>`,
    actions: may && [
      link({ edit: rule.name }, 'Change', `the rule ${rule.name}`),
      link({ drop: rule.name }, 'Remove', `the rule ${rule.name}`),
    ],
  }))
  const kept = exceptionsInWords(saved)
  const exceptions = kept
    ? [{ text: kept, actions: may && link({ exceptions: 'yes' }, 'Change', 'the exceptions') }]
    : []
  const usual = USUAL_RULES[subject]
    .filter(({ rule }) => !saved.rules.some(({ name }) => name === rule.name))
    .map(({ title, rule }) => card(`${path}?${queryOf({ add: rule.name })}`, title, ruleInWords(rule, subject)))
  return html`<section><h2>What is removed by itself</h2>${sentences([...rules, ...exceptions], 'Nothing: there are no rules here yet.')}
${rules.length > 0 && html`<p class="note">Rules run once a day, after 03:00 UTC.${subject === 'copies' && ' A removed copy is fetched again when somebody wants it.'}</p>`}</section>
${may && html`<section><h2>Add a rule</h2><p class="note">You see what it would remove before you save it.</p><ul class="choices">${usual}${card(`${path}?add=own`, 'Your own rule', 'Choose what goes, and when.')}</ul></section>`}`
}

async function inherited(project: string, subject: RuleSubject, { rest }: PageContext): Promise<Content> {
  const policy = await rest.find(api`/projects/${project}/retention`, policyShape)
  const link = html`<a href="${adminPath`/projects/${project}/retention`}">project ${project}</a>`
  if (!policy) return html`<p>The rules of the project ${project} hold here, too.</p>`
  return policy.rules.length > 0 && html`<section><h2>Rules of the ${link}</h2>${ruleList(policy, subject)}</section>`
}

function ruleList(policy: Policy, subject: RuleSubject): Content {
  const all = [...policy.rules.map((rule) => ruleInWords(rule, subject)), exceptionsInWords(policy)]
  return sentences(
    all.flatMap((text) => (text === undefined ? [] : [{ text }])),
    'No rules remain.',
  )
}

/**
 * The form sends its fields to the page itself, with scripts while somebody types. Only what the preview shows can be saved. undefined:
 * there is no draft.
 */
async function editor(owner: RuleOwner, context: PageContext): Promise<Content> {
  const { query, forms, path } = context
  const refused = forms.typed('save')?.get('fields')
  const draft = owner.may && draftIn(refused ? new URLSearchParams(refused) : query, owner.saved, owner.subject)
  if (!draft) return undefined
  const form = html`<form method="get" action="${path}" class="fields" hx-get="${path}" hx-trigger="submit, input delay:300ms" hx-sync="this:replace" hx-target="#preview" hx-select="#preview > *" hx-replace-url="true">${draftFields(draft, owner.subject, owner.repositories)}<button>Preview</button></form>`
  const shown = await preview(draft, owner, context).catch((error: unknown) => {
    // The rules stay in the form, to be corrected.
    if (!(error instanceof RegistryError && error.kind === 'invalid')) throw error
    return html`<p class="problem" role="alert">${error.message}.</p>`
  })
  return html`<div class="draft">${!query.has('drop') && form}<section id="preview">${shown}</section></div>`
}

async function preview(draft: URLSearchParams, owner: RuleOwner, context: PageContext): Promise<Content> {
  const { rest, query, path, forms, nowMs } = context
  const policy = policyOf(draft)
  const actions = () =>
    html`<div class="actions">${forms.form('save', { button: 'Save these rules', hidden: { fields: draft.toString() }, isMain: true })}<a class="way" href="${path}">Cancel</a></div>`
  const rules = html`<h2>Rules after saving</h2>${ruleList(policy, owner.subject)}`
  const key = owner.repositories.find((one) => one === draft.get('in')) ?? owner.repositories[0]
  if (key === undefined) return [rules, actions()]
  const after = query.get('after')
  const asked = { [owner.field]: policy, limit: PER_PAGE, with_progress: true, ...(after === null ? {} : { after }) }
  const found = await rest.ask(api`/repositories/${key}/retention/preview`, victimList, asked)
  const noun = owner.subject === 'none' || owner.subject === 'copies' ? 'file' : 'version'
  if (found.still_looking) {
    const again = `${path}?${queryOf({ ...Object.fromEntries(draft), after: after ?? undefined })}`
    return [rules, stillLooking(again, count(found.still_looking.count, noun))]
  }
  const rows = found.items
    .slice(0, MOST_ROWS)
    .map((one) =>
      row(
        html`${one.package} ${nameOf(one)}${one.tags.filter((tag) => tag !== nameOf(one)).map((tag) => html` <span class="tag">${tag}</span>`)}`,
        bytes(one.bytes),
        one.rule,
        ago(one.published_at, nowMs),
      ),
    )
  const amount = count(found.items.length, noun)
  const freed = bytes(found.items.reduce((sum, one) => sum + one.bytes, 0))
  const unlisted = found.items.length - rows.length
  const whole =
    rows.length === 0
      ? `Nothing in ${key} would go today. The rules run daily, and remove what has become old enough.`
      : `${amount} in ${key} would go, which frees ${freed}.`
  const silent = found.silent_nodes.map(
    ({ node, since }) =>
      html`<p class="note">${node} has not reported its downloads${since !== null && html` since ${moment(since)}`}. Meanwhile, rules about downloads keep all that it may serve; other rules work as usual.</p>`,
  )
  return html`${rules}
<div id="outcome"><p class="effect" role="status">${found.next === null && after === null ? whole : `On this page: ${amount} in ${key}, ${freed}.`} ${owner.subject === 'copies' ? 'A removed copy is fetched again when somebody wants it.' : `What rules remove can be restored for ${count(found.restore_days, 'day')}.`}</p>
${silent}${actions()}
${rows.length > 0 && table(['Would go', numbers('Frees'), 'By rule', 'Published'], rows, '')}
${unlisted > 0 && html`<p class="note">The table leaves out ${count(unlisted, `more ${noun}`)}.</p>`}${pager(path, Object.fromEntries(draft), found, after)}</div>`
}

/** With scripts, this asks again and replaces only itself, so a late answer cannot cover the preview of newer rules. */
function stillLooking(again: string, amount: string): Content {
  return html`<div id="outcome" hx-get="${again}" hx-trigger="load" hx-select="#outcome" hx-swap="outerHTML"><p class="note" role="status">The preview is still looking, and has reached ${amount}. <a href="${again}">Show its result</a></p></div>`
}
