/** Trust rules: which jobs of a CI system may exchange their own token for one of this registry, without a stored secret. */
import type { z } from 'zod'
import { trustRuleList, type trustRuleShape } from '../../../protocol/rest/shapes/trust.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue, linesOf, listOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, type RestReader } from '../../rest.js'
import { properties, row, table } from '../../table.js'
import { anywayBox, demandExisting } from '../existing-names.js'
import { type AdminPage, adminPath } from '../page.js'
import { credentialGuide } from '../people/credential-guide.js'
import { scopeFields, scopesIn, scopeWords } from '../people/scopes.js'

type Rule = z.output<typeof trustRuleShape>

const list: AdminPage = {
  path: '/admin/trust-rules',
  link: { text: 'Trusted CI', for: 'auditor' },
  show: async (context) => {
    const { rest, forms, administers } = context
    const { items } = await rest.get(api`/trust-rules`, trustRuleList)
    const rows = items.map((one) =>
      row(html`<a href="${adminPath`/trust-rules/${one.key}`}">${one.key}</a>`, sentenceOf(one)),
    )
    const form = forms.form('create', { button: 'Create rule' }, (fields) => [
      fields.text('key', 'Name', { required: true, hint: 'Small letters, digits and hyphens' }),
      ruleFields(fields),
      forms.wasRefused('create') && anywayBox(fields),
    ])
    return {
      title: 'Trusted CI',
      ...(administers && { create: { text: 'New rule', form } }),
      content: [
        table(
          ['Rule', 'What it allows'],
          rows,
          'No CI system is trusted. Trusted jobs log in without a stored secret.',
        ),
        items.length > 1 && html`<p class="note">Rules are tried in this order.</p>`,
        credentialGuide(context),
      ],
    }
  },
  effects: { create: effectOf },
  handlers: {
    create: async (submission) => {
      const { rest, form } = submission
      const key = filledValue(form, 'key') ?? ''
      // Checks that the name is free, because REST would replace an existing rule.
      const { items } = await rest.get(api`/trust-rules`, trustRuleList)
      if (items.some((one) => one.key === key)) throw new RegistryError('conflict', `There is a rule ${key} already`)
      await demandExisting(submission, 'repository', listOf(form, 'repositories'))
      await rest.send('PUT', api`/trust-rules/${key}`, draftOf(form))
      return { redirect: adminPath`/trust-rules/${key}`, notice: `Created the rule ${key}.` }
    },
  },
}

const one: AdminPage = {
  path: '/admin/trust-rules/{name}',
  show: async ({ rest, params, forms, administers }) => {
    const known = await ruleOf(rest, params)
    return {
      title: `Rule ${known.key}`,
      content: [
        html`<p>${sentenceOf(known)}</p>`,
        properties(
          ['Tokens last', `${known.lifetime_minutes}\u00a0min`],
          ['Pull requests', known.allow_pull_requests ? 'trusted' : 'not trusted'],
          ['Audiences', known.audiences?.join(', ') ?? 'this registry'],
        ),
        administers && [
          forms.form('save', { button: 'Save', closed: 'Edit this rule' }, (fields) => [
            ruleFields(fields, known),
            forms.wasRefused('save') && anywayBox(fields),
          ]),
          forms.form('remove', { button: `Remove ${known.key}`, danger: 'Remove this rule' }),
        ],
      ],
    }
  },
  effects: { save: effectOf },
  handlers: {
    save: async (submission) => {
      const { rest, params, form } = submission
      // Fields that the form does not have, such as keys of an issuer without discovery, stay as they are.
      const { key, ...before } = await ruleOf(rest, params)
      const draft = draftOf(form)
      if (scopesIn(form).join() !== before.scopes.join())
        await demandExisting(submission, 'repository', listOf(form, 'repositories'))
      // A list of one value looks like the value itself.
      if (claimsText(draft).join('\n') === claimsText(before).join('\n')) draft.claims = before.claims
      await rest.send('PUT', api`/trust-rules/${key}`, { ...before, ...draft })
      return { redirect: adminPath`/trust-rules/${key}`, notice: `Saved the rule ${key}.` }
    },
    remove: async ({ rest, params }) => {
      await rest.send('DELETE', api`/trust-rules/${params.name ?? ''}`)
      return {
        redirect: adminPath`/trust-rules`,
        notice: `Removed the rule ${params.name}. Its tokens stay valid until they expire.`,
      }
    },
  },
}

export const trustPages: readonly AdminPage[] = [list, one]

async function ruleOf(rest: RestReader, { name = '' }: Record<string, string>): Promise<Rule> {
  const { items } = await rest.get(api`/trust-rules`, trustRuleList)
  const found = items.find(({ key }) => key === name)
  if (!found) throw new RegistryError('missing', `There is no trust rule ${name}`)
  return found
}

function ruleFields(fields: FieldBuilder, known?: Rule): Content {
  return [
    fields.text('issuer', 'CI system', {
      value: known?.issuer,
      required: true,
      hint: 'The issuer of its tokens: https://token.actions.githubusercontent.com, or the address of your GitLab',
    }),
    fields.area('claims', 'Which jobs', {
      value: known && claimsText(known).join('\n'),
      rows: 3,
      required: true,
      hint: 'Claims of their tokens, one on each line, such as repository: acme/app (GitHub) or project_path: acme/app (GitLab). Several lines with one name: any of the values',
    }),
    fields.choose('account', 'They act as', 'user', {
      value: known?.account,
      required: true,
      hint: 'A user or service account, which owns their tokens',
    }),
    scopeFields(fields, known?.scopes),
    fields.more('More: lifetime, audiences, pull requests', [
      fields.text('minutes', 'Lifetime of tokens', {
        type: 'number',
        value: String(known?.lifetime_minutes ?? 15),
        hint: 'In minutes, at most 60',
      }),
      fields.area('audiences', 'Audiences', {
        value: known?.audiences?.join('\n'),
        rows: 2,
        hint: 'Empty: the address of this registry',
      }),
      fields.check('pull_requests', 'Trust jobs of pull requests, too', { on: known?.allow_pull_requests ?? false }),
      fields.check('reusable', 'Jobs may exchange the same token several times', { on: known?.reusable ?? false }),
    ]),
  ]
}

function sentenceOf(rule: Rule): Content {
  return sentence(rule, claimsText(rule))
}

function effectOf(typed: URLSearchParams): Content {
  const [issuer, account] = [filledValue(typed, 'issuer'), filledValue(typed, 'account')]
  return issuer && account && sentence({ issuer, account, scopes: scopesIn(typed) }, linesOf(typed, 'claims'))
}

function sentence({ issuer, account, scopes }: Pick<Rule, 'issuer' | 'account' | 'scopes'>, claims: string[]): Content {
  const conditions = claims.map((claim, i) => html`${i === 0 ? ' with ' : ', '}<code>${claim}</code>`)
  return html`Jobs of <code>${issuer}</code>${conditions} act as <strong>${account}</strong>, with a token that may ${scopeWords(scopes)}.`
}

function claimsText({ claims: wanted }: Pick<Rule, 'claims'>): string[] {
  return Object.entries(wanted).flatMap(([name, value]) => [value].flat().map((one) => `${name}: ${one}`))
}

function draftOf(form: URLSearchParams): Pick<Rule, 'claims'> & Record<string, unknown> {
  const wanted = new Map<string, string[]>()
  for (const line of linesOf(form, 'claims')) {
    // Names of claims can be URLs.
    const [, name, value] = /^(\S+):\s+(\S.*)$/.exec(line) ?? /^([^:\s]+)\s*[:=]\s*(\S.*)$/s.exec(line) ?? []
    if (name === undefined || value === undefined)
      throw new RegistryError('invalid', `${JSON.stringify(line)} is not a claim, such as repository: acme/app`)
    wanted.set(name, [...(wanted.get(name) ?? []), value])
  }
  const audiences = linesOf(form, 'audiences')
  return {
    issuer: filledValue(form, 'issuer') ?? '',
    account: filledValue(form, 'account') ?? '',
    scopes: scopesIn(form),
    lifetime_minutes: Number(filledValue(form, 'minutes') ?? 15),
    claims: Object.fromEntries(
      [...wanted].map(([name, [only = '', ...more]]) => [name, more.length === 0 ? only : [only, ...more]]),
    ),
    audiences: audiences.length === 0 ? undefined : audiences,
    allow_pull_requests: form.has('pull_requests'),
    reusable: form.has('reusable'),
  }
}
