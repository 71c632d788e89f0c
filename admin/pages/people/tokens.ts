/** The user's own API tokens. A token's value is shown only once, on the page that answers the form. */
import type { z } from 'zod'
import { newTokenShape } from '../../../protocol/rest/shapes/new-token.js'
import { tokenList, type tokenShape } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { copyable } from '../../copy.js'
import { type Forms, filledValue, listOf } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, moment, pager, row, table } from '../../table.js'
import { count } from '../../units.js'
import { anywayBox, demandExisting } from '../existing-names.js'
import { type AdminPage, adminPath, type FormResult, type FormSubmission, type PageContext } from '../page.js'
import { credentialGuide } from './credential-guide.js'
import { scopeFields, scopesIn, scopeWords } from './scopes.js'

type Token = z.output<typeof tokenShape>

const DAY_MINUTES = 1440

const own: AdminPage = {
  path: '/admin/tokens',
  link: { text: 'Tokens', for: 'user' },
  show: async (context) => {
    const { rest, query, path, forms } = context
    const after = query.get('after')
    const tokens = await rest.get(api`/auth/tokens`, tokenList, { after: after ?? undefined })
    return {
      title: 'Your tokens',
      create: { text: 'New token', form: tokenForm(forms) },
      content: [
        tokenTable(tokens.items, { ...context, administers: true }, true),
        pager(path, {}, tokens, after),
        context.audits &&
          html`<p class="note">The tokens of others are on their pages, under <a href="/admin/users">Users</a>.</p>`,
        credentialGuide(context),
      ],
    }
  },
  effects: { create: tokenEffect },
  handlers: {
    create: async (submission) =>
      newTokenPage(
        await submission.rest.send('POST', api`/auth/tokens`, await tokenDraft(submission)),
        adminPath`/tokens`,
      ),
    rotate: async ({ rest, form, of }) =>
      newTokenPage(await rest.send('POST', api`/auth/tokens/${of}/rotate`, rotation(form)), adminPath`/tokens`),
    revoke: async ({ rest, form, chosen }) => {
      await chosen((id) => rest.send('DELETE', api`/auth/tokens/${id}`))
      const what = filledValue(form, 'name')
      const notice = `Revoked ${what === undefined ? count(form.getAll('of').length, 'token') : `the token ${what}`}.`
      return { redirect: adminPath`/tokens`, notice }
    },
  },
  needsFreshLogin: ['create', 'rotate'],
}

export const tokenPages: readonly AdminPage[] = [own]

export function tokenForm(forms: Forms): Html {
  return forms.form('create', { button: 'Create token' }, (fields) => [
    fields.text('name', 'Name', { required: true, hint: 'What the token is for' }),
    fields.text('days', 'Expires after (days)', { type: 'number', hint: 'Empty: the usual time of this registry' }),
    scopeFields(fields),
    forms.wasRefused('create') && anywayBox(fields),
  ])
}

export function tokenEffect(typed: URLSearchParams): Content {
  const scopes = scopesIn(typed)
  return `The token may ${scopeWords(scopes)}${scopes.includes('*') ? '' : ', as far as its owner may'}.`
}

export async function tokenDraft(submission: FormSubmission): Promise<object> {
  const { form } = submission
  await demandExisting(submission, 'repository', listOf(form, 'repositories'))
  const days = filledValue(form, 'days')
  if (days !== undefined && !/^\d{1,6}$/.test(days)) throw new RegistryError('invalid', 'Days must be a whole number')
  return {
    name: form.get('name') ?? '',
    scopes: scopesIn(form),
    ...(days === undefined ? {} : { expires_in_days: Number(days) }),
  }
}

/** The REST request for the form that replaces a token. */
export function rotation(form: URLSearchParams): object {
  if (form.get('keep') === '') throw new RegistryError('invalid', 'Choose how long the old value is kept')
  return { overlap_minutes: Number(form.get('keep') ?? DAY_MINUTES) }
}

/** `made`: the REST reply for the new token. */
export function newTokenPage(made: unknown, back: string): FormResult {
  const { name, value, expires_at, old_value_valid_until: old } = newTokenShape.parse(made)
  return {
    title: 'New token',
    show: html`<section class="entry"><h1>Token ${name}</h1>
<p>This is the token’s value. It is shown only once: copy it now.</p>
${copyable(value, 'Token', true)}
${old !== undefined && html`<p class="notice">${old === null ? 'The old value is no longer valid.' : html`The old value is valid until ${moment(old)}.`}</p>`}
<p>The tab Connect of each <a href="/browse">repository</a> shows where clients take it.</p>
<p>Expires: ${expires_at === null ? 'never' : moment(expires_at)}</p>
<p><a class="way" href="${back}">I have copied it</a></p></section>`,
  }
}

function rotateForm(of: string, name: string, forms: Forms): Content {
  const times: [string, string][] = [
    [`${DAY_MINUTES}`, 'a day'],
    ['60', 'an hour'],
    ['0', 'not at all (it leaked)'],
  ]
  return html`<details${forms.wasRefused('rotate', of) && html` open`}><summary aria-label="Rotate ${name}">Rotate</summary>
${forms.form('rotate', { button: 'Replace the value', of }, (fields) => fields.select('keep', 'Keep the old value for', [['', 'choose …'], ...times]))}</details>`
}

/** A table with a `revoke` form for each token, and with `rotates` also a `rotate` form. */
export function tokenTable(
  items: readonly Token[],
  { forms, administers, nowMs }: Pick<PageContext, 'forms' | 'administers' | 'nowMs'>,
  rotates = false,
): Content {
  const chosen = administers && items.length > 1 ? forms.selection('revoke', 'Revoke') : undefined
  const rows = items.map(({ id, name, scopes, machine, expires_at, replaced_by, last_used_at, last_used_from }) =>
    row(
      html`${chosen?.box(id, name)}${name} <small>${id}</small>${machine?.role === 'made' && html` <small>made on ${machine.name}</small>`}`,
      scopeWords(scopes),
      expires_at === null
        ? 'never'
        : html`${replaced_by !== undefined && 'replaced; old value valid until '}${moment(expires_at)}`,
      last_used_at === undefined ? 'never' : html`${ago(last_used_at, nowMs)} <small>${last_used_from}</small>`,
      administers &&
        html`<div class="actions">${rotates && replaced_by === undefined && machine?.role !== 'client' && rotateForm(id, name, forms)}${forms.form('revoke', { button: 'Revoke', of: id, hidden: { name }, label: `Revoke ${name}` })}</div>`,
    ),
  )
  return html`${table(['Token', 'May', 'Expires', 'Last used', ''], rows, 'There are no tokens.')}${chosen?.form}`
}
