/** The list of `cairn doctor`: every check, and what to do about each problem. */
import type { z } from 'zod'
import type { findingShape } from '../../../protocol/process/doctor/finding.js'
import { doctorShape } from '../../../protocol/rest/shapes/doctor.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import type { AdminPage, PageContext, PageView } from '../page.js'

type ShownFinding = z.output<typeof findingShape>

const LOOKS = { failure: 'offline', warning: 'pending', advice: '', ok: 'online' }

export const doctorPages: readonly AdminPage[] = [
  {
    path: '/admin/doctor',
    link: { text: 'Doctor', for: 'auditor' },
    show: async (context) => {
      const { findings } = await context.rest.get(api`/doctor`, doctorShape)
      return view(findings, 'Upstreams and backups are shown as they were last seen.', context)
    },
    handlers: {
      run: async ({ rest }) => {
        const { findings } = doctorShape.parse(await rest.send('POST', api`/doctor`, undefined))
        const note = 'Upstreams, proxy, backups and the address for nodes were tried just now.'
        return { view: async (context) => view(findings, note, context) }
      },
    },
  },
]

function view(findings: readonly ShownFinding[], note: string, { administers, forms }: PageContext): PageView {
  return {
    title: 'Doctor',
    content: html`<p class="note">${note} <code>cairn doctor</code> prints the same list, also at a node, and can write a support bundle.</p>
${administers && html`<div class="actions">${forms.form('run', { button: 'Try everything now', isMain: true })}</div>`}
<ul class="findings">${findings.map(item)}</ul>`,
  }
}

function item({ check, state, text, remedy, page }: ShownFinding): Content {
  return html`<li><span class="state ${LOOKS[state]}">${state}</span><strong>${check}</strong>
<div>${page === null ? text : html`<a href="${page}">${text}</a>`}${remedy !== null && html`<p class="note">${withCode(remedy)}</p>`}</div></li>`
}

/** Commands stand between backticks. */
function withCode(sentence: string): Content {
  return sentence.split('`').map((part, i) => (i % 2 === 1 ? html`<code>${part}</code>` : part))
}
