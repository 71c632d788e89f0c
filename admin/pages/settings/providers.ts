/**
 * Identity providers: their state, a connection test, and the accounts linked to them. `new-provider.ts` adds them.
 */
import type { z } from 'zod'
import {
  linkedIdentityList,
  providerList,
  providerShape,
  providerSyncShape,
  providerTestShape,
} from '../../../protocol/rest/shapes/providers.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { copyable } from '../../copy.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, properties, row, table } from '../../table.js'
import { secretField, sendWithSecret } from '../kept-secrets.js'
import { type AdminPage, adminPath, type FormResult, type PageContext } from '../page.js'
import { chooseProvider, NEW_PROVIDER, PROTOCOLS } from './new-provider.js'

type Provider = z.output<typeof providerShape>
const IDENTITIES_SHOWN = 200
/** The secret setting of each kind that has one. */
const SECRETS: Readonly<Record<string, string>> = {
  oidc: 'client_secret',
  oauth2: 'client_secret',
  ldap: 'bind_password',
}

const list: AdminPage = {
  path: '/admin/identity-providers',
  link: { text: 'Sign-on', for: 'auditor' },
  show: async ({ rest, administers }) => {
    const { items } = await rest.get(api`/identity-providers`, providerList)
    const rows = items.map((one) =>
      row(html`<a href="${adminPath`/identity-providers/${one.key}`}">${one.title}</a>`, protocolOf(one), state(one)),
    )
    return {
      title: 'Single sign-on',
      ...(administers && { create: { text: 'New identity provider', path: NEW_PROVIDER } }),
      content: [
        table(
          ['Provider', 'Protocol', 'Status'],
          rows,
          'There are no identity providers. Users log in with passwords.',
        ),
        items.length > 1 && html`<p class="note">Passwords are checked with the providers in this order.</p>`,
        items.length === 0 && administers && chooseProvider(),
      ],
    }
  },
}

const one: AdminPage = {
  path: '/admin/identity-providers/{name}',
  show: async (context) => {
    const { rest, params } = context
    const known = await rest.get(api`/identity-providers/${params.name ?? ''}`, providerShape)
    const identities = await rest.get(api`/identity-providers/${known.key}/identities`, linkedIdentityList)
    const rows = identities.items
      .slice(0, IDENTITIES_SHOWN)
      .map(({ subject, username, last_at }) =>
        row(html`<a href="${adminPath`/users/${username}`}">${username}</a>`, subject, ago(last_at, context.nowMs)),
      )
    return {
      title: known.title,
      content: html`${properties(['Key', known.key], ['Protocol', protocolOf(known)], ['Status', state(known)])}
${context.administers ? actions(known, context) : html`<details><summary>Settings, without secrets</summary><pre tabindex="0">${JSON.stringify(known.settings, null, 2)}</pre></details>`}
<section><h2>Linked accounts</h2>${table(['User', 'Subject', 'Last seen'], rows, 'None yet.')}
${identities.items.length > rows.length && html`<p class="note">and ${identities.items.length - rows.length} more</p>`}</section>`,
    }
  },
  handlers: {
    test: async ({ rest, params, form }) => {
      const key = params.name ?? ''
      const body = { username: filledValue(form, 'username'), password: form.get('password') || undefined }
      return testResult(
        key,
        providerTestShape.parse(await rest.send('POST', api`/identity-providers/${key}/test`, body)),
      )
    },
    sync: async ({ rest, params, form }) => {
      const key = params.name ?? ''
      const made = await rest.send('POST', api`/identity-providers/${key}/sync`, { force: form.has('force') })
      return syncResult(key, providerSyncShape.parse(made))
    },
    edit: async (submission) => {
      const { rest, form } = submission
      const key = submission.params.name ?? ''
      const field = Object.values(SECRETS).find((name) => form.has(name)) ?? ''
      await sendWithSecret(submission, { form: `edit ${key}`, field }, (secret) => {
        const settings = { ...parsed(form.get('settings') ?? ''), ...(secret !== undefined && { [field]: secret }) }
        return rest.send('PATCH', api`/identity-providers/${key}`, { title: form.get('title'), settings })
      })
      return { redirect: adminPath`/identity-providers/${key}`, notice: `Tested and saved the settings of ${key}.` }
    },
    enable: async ({ rest, params: { name = '' } }) => {
      await rest.send('PATCH', api`/identity-providers/${name}`, { enabled: true })
      return { redirect: adminPath`/identity-providers/${name}`, notice: `Turned ${name} on.` }
    },
    disable: async ({ rest, params: { name = '' } }) => {
      await rest.send('PATCH', api`/identity-providers/${name}`, { enabled: false })
      return { redirect: adminPath`/identity-providers/${name}`, notice: `Turned ${name} off.` }
    },
    remove: async ({ rest, params: { name = '' } }) => {
      await rest.send('DELETE', api`/identity-providers/${name}`)
      return { redirect: adminPath`/identity-providers`, notice: `Removed ${name}. Its accounts stay.` }
    },
  },
}

export const providerPages: readonly AdminPage[] = [list, one]

function state({ enabled }: Provider): Content {
  return html`<span class="state ${enabled ? 'online' : 'offline'}">${enabled ? 'on' : 'off'}</span>`
}

function protocolOf({ kind }: Provider): string {
  return Object.entries(PROTOCOLS).find(([name]) => name === kind)?.[1] ?? kind.toUpperCase()
}

function actions(known: Provider, context: PageContext): Content {
  const { forms, site } = context
  const { key, kind, enabled } = known
  const isDirectory = kind === 'ldap'
  const field = SECRETS[kind]
  return html`<section><div class="actions">${!isDirectory && forms.form('test', { button: 'Test' })}${enabled ? forms.form('disable', { button: 'Turn off' }) : forms.form('enable', { button: 'Turn on' })}</div>
${enabled && hasLoginPage(known) && html`<p>To try a log-in, open this address in a private window:</p>${copyable(`${site}/admin/login/${key}`, 'Address that starts a log-in')}`}
${[
  isDirectory && [
    forms.form('test', { button: 'Test', closed: 'Test the connection or a log-in' }, (fields) => [
      fields.text('username', 'User name at the provider', { hint: 'Empty: test only the connection' }),
      fields.text('password', 'Password at the provider', { type: 'password' }),
    ]),
    forms.form('sync', { button: 'Sync accounts', closed: 'Sync accounts now' }, (fields) =>
      fields.check('force', 'Sync even if many accounts would be suspended'),
    ),
  ],
  forms.form(
    'edit',
    { button: 'Test and save', closed: field ? 'Edit settings, or rotate the secret' : 'Edit settings' },
    (fields) => [
      fields.text('title', 'Name on the log-in page', { value: known.title, required: true }),
      field !== undefined &&
        secretField(
          fields,
          context,
          { name: 'edit', form: `edit ${key}`, field, label: 'New secret' },
          { hint: 'Empty: the present one stays' },
        ),
      fields.area('settings', 'Settings, without secrets', {
        value: JSON.stringify(known.settings, null, 2),
        rows: 16,
      }),
    ],
  ),
  forms.form('remove', {
    button: `Remove ${key}`,
    danger: 'Remove this provider; its accounts stay, but lose the groups that it assigned',
  }),
]}</section>`
}

function hasLoginPage({ kind }: Provider): boolean {
  return kind !== 'ldap' && kind !== 'scim'
}

function parsed(text: string): Record<string, unknown> {
  try {
    return providerShape.shape.settings.parse(JSON.parse(text))
  } catch (cause) {
    throw new RegistryError('invalid', 'The settings are not a JSON object', { cause })
  }
}

function testResult(key: string, { works, reason, identity }: z.output<typeof providerTestShape>): FormResult {
  return {
    title: 'Test',
    show: html`<h1>Test of ${key}</h1>
${works ? html`<p class="said" role="status">It works.</p>` : html`<p class="problem" role="alert">${reason ?? 'It does not work'}.</p>`}
${identity !== null && properties(['Subject', identity.subject], ['Name', identity.name], ['E-mail', identity.email || '—'], ['Groups at the provider', identity.groups === null ? 'not reported' : identity.groups.join(', ') || 'none'])}
<p><a class="way" href="${adminPath`/identity-providers/${key}`}">Back</a></p>`,
  }
}

function syncResult(
  key: string,
  { accounts, deactivated, reactivated, kept }: z.output<typeof providerSyncShape>,
): FormResult {
  const names = (list: string[]) => list.join(', ') || 'none'
  return {
    title: 'Accounts synced',
    show: html`<h1>Accounts synced with ${key}</h1>
${properties(['Accounts', accounts], ['Suspended', names(deactivated)], ['Reactivated', names(reactivated)], ['Missing at the provider, but kept as the last administrator', names(kept)])}
<p><a class="way" href="${adminPath`/identity-providers/${key}`}">Back</a></p>`,
  }
}
