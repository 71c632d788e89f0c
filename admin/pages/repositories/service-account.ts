/** A project's service account and its tokens. */
import { tokenList } from '../../../protocol/rest/shapes/records.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { pager } from '../../table.js'
import { count } from '../../units.js'
import { type AdminPage, adminPath } from '../page.js'
import { newTokenPage, rotation, tokenDraft, tokenEffect, tokenForm, tokenTable } from '../people/tokens.js'

export const serviceAccountPage: AdminPage = {
  path: '/admin/projects/{key}/service-accounts/{name}',
  show: async (context) => {
    const { rest, params, query, path, forms } = context
    const [key, name, after] = [params.key ?? '', params.name ?? '', query.get('after')]
    const tokens = await rest.get(api`/projects/${key}/service-accounts/${name}/tokens`, tokenList, {
      after: after ?? undefined,
    })
    return {
      title: `Service account ${name}`,
      create: { text: 'New token', form: tokenForm(forms) },
      content: html`<p>Belongs to project <a href="${adminPath`/projects/${key}`}">${key}</a>. Service accounts log in with tokens, not with passwords.</p>
<section><h2>Tokens</h2>${tokenTable(tokens.items, { ...context, administers: true }, true)}${pager(path, {}, tokens, after)}</section>
${forms.form('remove', { button: `Remove ${name}`, danger: 'Remove this account and its tokens and grants' })}`,
    }
  },
  effects: { create: tokenEffect },
  handlers: {
    create: async (submission) => {
      const { rest, params } = submission
      return newTokenPage(await rest.send('POST', tokensOf(params), await tokenDraft(submission)), back(params))
    },
    rotate: async ({ rest, params, form, of }) =>
      newTokenPage(await rest.send('POST', tokenOf(params, of, '/rotate'), rotation(form)), back(params)),
    revoke: async ({ rest, params, form, chosen }) => {
      await chosen((id) => rest.send('DELETE', tokenOf(params, id)))
      return {
        redirect: back(params),
        notice: `Revoked ${count(form.getAll('of').length, 'token')} of ${params.name}.`,
      }
    },
    remove: async ({ rest, params }) => {
      await rest.send('DELETE', api`/projects/${params.key ?? ''}/service-accounts/${params.name ?? ''}`)
      return {
        redirect: adminPath`/projects/${params.key ?? ''}`,
        notice: `Removed the service account ${params.name}.`,
      }
    },
  },
  needsFreshLogin: ['create', 'rotate'],
}

function tokensOf({ key = '', name = '' }: Record<string, string>): string {
  return api`/projects/${key}/service-accounts/${name}/tokens`
}

function tokenOf({ key = '', name = '' }: Record<string, string>, id: string, act = ''): string {
  return api`/projects/${key}/service-accounts/${name}/tokens/${id}` + act
}

function back({ key = '', name = '' }: Record<string, string>): string {
  return adminPath`/projects/${key}/service-accounts/${name}`
}
