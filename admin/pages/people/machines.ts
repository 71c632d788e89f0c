/** The machines on which somebody is logged in, each with the button that revokes it. */
import { type PersonalMachine, personalMachineList } from '../../../protocol/rest/shapes/machines.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, moment, row, table } from '../../table.js'
import { type AdminPage, adminPath, type FormSubmission, type PageContext } from '../page.js'
import { scopeWords } from './scopes.js'

const own: AdminPage = {
  path: '/admin/machines',
  link: { text: 'Machines', for: 'user' },
  show: async (context) => {
    const { items } = await context.rest.get(api`/auth/machines`, personalMachineList)
    return {
      title: 'Your machines',
      create: { text: 'Type a code', path: adminPath`/connect` },
      content: [
        html`<p>A machine appears here after <code>cairn login</code>, <code>cairn connect</code> or <code>npm login</code>. If you lose one, revoke it: all the tokens in its row end at once.</p>`,
        machineTable(items, { ...context, administers: true }),
      ],
    }
  },
  handlers: {
    machine: async (submission) => ({ redirect: adminPath`/machines`, notice: await revokeMachine(submission) }),
  },
}

export const machinePages: readonly AdminPage[] = [own]

/** Handles the form `machine` of the table. Returns the sentence that says what was done. */
export async function revokeMachine({ rest, form, of }: FormSubmission): Promise<string> {
  await rest.send('DELETE', api`/auth/machines/${of}`)
  return `Revoked the machine ${form.get('name') ?? of}, with all its tokens.`
}

export function machineTable(
  items: readonly PersonalMachine[],
  { forms, administers, nowMs }: Pick<PageContext, 'forms' | 'administers' | 'nowMs'>,
): Content {
  const rows = items.map(({ id, name, system, tokens, expires_at, last_used_at, last_used_from }) =>
    row(
      html`${name} <small>${system}</small>`,
      [...new Set(tokens.toReversed().map(tokenWords))].map((words) => html`<div>${words}</div>`),
      expires_at === null ? 'never' : Date.parse(expires_at) <= nowMs ? 'expired' : moment(expires_at),
      last_used_at === undefined ? 'never' : html`${ago(last_used_at, nowMs)} <small>${last_used_from}</small>`,
      administers &&
        forms.form('machine', { button: 'Revoke', of: id, hidden: { name }, label: `Revoke the machine ${name}` }),
    ),
  )
  return table(['Machine', 'Tokens', 'Expires', 'Last used', ''], rows, 'No machine is logged in.')
}

function tokenWords({ name, scopes, machine, replaced_by }: PersonalMachine['tokens'][number]): string {
  const holders = {
    login: replaced_by === undefined ? 'Its log-in' : 'Its former log-in, for a day at most,',
    client: 'Package clients',
    made: `The token ${name}, which was made there,`,
  }
  return `${holders[machine?.role ?? 'made']} may ${scopeWords(scopes)}.`
}
