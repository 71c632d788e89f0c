/**
 * The page at which a person lets a machine log in as them. They type its code, see what it asks for, and decide. No address fills in the
 * code, so a link from a stranger approves nothing.
 */
import { type WaitingLogin, waitingLoginShape } from '../../../protocol/rest/shapes/machines.js'
import type { FieldBuilder } from '../../fields.js'
import { listOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, properties } from '../../table.js'
import { type AdminPage, adminPath, type FormResult, type PageContext, type PageView } from '../page.js'

const TITLE = 'Connect a machine'
/** With more repositories, their names are typed. */
const MOST_BOXES = 20

const approval: AdminPage = {
  path: '/admin/connect',
  show: async ({ forms }) => ({
    title: TITLE,
    content: [
      html`<p>Type the code that <code>cairn login</code>, <code>cairn connect</code> or <code>npm login</code> shows on your machine. Never type a code that somebody has sent you: their machine would act in your name.</p>`,
      forms.form('find', { button: 'Continue' }, () => codeField()),
    ],
  }),
  handlers: {
    find: async ({ rest, form }) => {
      const code = form.get('user_code') ?? ''
      const login = await rest.ask(api`/auth/browser/find`, waitingLoginShape, { user_code: code })
      return { view: async (context) => question(login, code, context) }
    },
    approve: async ({ rest, form }) => {
      const given = { everything: form.has('everything'), publishes: listOf(form, 'publishes') }
      await rest.send('POST', api`/auth/browser/approve`, { user_code: form.get('user_code') ?? '', ...given })
      return outcome(
        'The machine is approved',
        html`You can close this page and return to it. It is listed under <a href="${adminPath`/machines`}">Machines</a>, where you can revoke it.`,
      )
    },
    deny: async ({ rest, form }) => {
      await rest.send('POST', api`/auth/browser/deny`, { user_code: form.get('user_code') ?? '' })
      return outcome(
        'The machine is denied',
        'It has received nothing. If somebody sent you its code, tell an administrator.',
      )
    },
  },
  needsFreshLogin: ['find', 'approve'],
}

export const machineApprovalPages: readonly AdminPage[] = [approval]

/** An ordinary field would show the value from the query of a form that a new log-in has interrupted. */
function codeField(): Content {
  return html`<div class="field"><label for="user-code">Code</label><input id="user-code" name="user_code" required maxlength="40" autocomplete="off" autocapitalize="characters" spellcheck="false" placeholder="XXXX-XXXX" autofocus></div>`
}

function question(login: WaitingLogin, code: string, { forms, visitor, nowMs }: PageContext): PageView {
  const { machine, system, remote, is_from_here, created_at, asks_everything, publishes, may_publish } = login
  const hidden = { user_code: code }
  const beyond = publishes.filter((key) => !may_publish.includes(key))
  const more = [
    publishes.length > 0 && `publish to ${publishes.join(', ')}`,
    asks_everything && 'use all your other rights',
  ]
  return {
    title: TITLE,
    heading: `Let ${machine} log in as ${visitor.principal.name}?`,
    content: [
      properties(
        ['It calls itself', system === '' ? machine : `${machine} (${system})`],
        ['It asked', html`${ago(created_at, nowMs)}, from ${remote}`],
        ['It asks to', ['install packages', ...more.filter(Boolean)].join(', and to ')],
      ),
      !is_from_here &&
        html`<p class="notice">That is not the address of your browser. Go on only if you have started this log-in yourself.</p>`,
      beyond.length > 0 &&
        html`<p class="notice">You may not publish to ${beyond.join(', ')}, so it cannot either.</p>`,
      forms.form('approve', { button: 'Approve', hidden }, (fields) => [
        publishField(fields, login),
        asks_everything &&
          fields.check('everything', 'The command cairn may use all my rights', {
            on: true,
            hint: 'That includes publishing anywhere, removing, administering and making tokens. Package clients never get these rights.',
          }),
      ]),
      forms.form('deny', { button: 'Deny', hidden }),
    ],
  }
}

function publishField(fields: FieldBuilder, { publishes, may_publish: offered }: WaitingLogin): Content {
  const asked = publishes.filter((key) => offered.includes(key))
  const label = 'Its package clients may also publish to'
  if (offered.length === 0) return html`<p>There is no repository to which you could let it publish.</p>`
  if (offered.length <= MOST_BOXES) return fields.checks('publishes', label, offered, asked)
  return fields.choose('publishes', label, 'repository', {
    value: asked.join(' '),
    several: true,
    hint: 'Separated by spaces',
  })
}

function outcome(title: string, sentence: Content): FormResult {
  return { title, show: html`<section class="entry"><h1>${title}</h1><p>${sentence}</p></section>` }
}
