/** The signers that a repository's versions need, and the verdicts about those that are stored. */
import { verdictList } from '../../../protocol/rest/shapes/signatures.js'
import { html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, type LivePart, live, pager, row, table } from '../../table.js'
import { grouped } from '../../units.js'
import { address } from '../address.js'
import { verdictTag } from '../packages/signatures.js'
import type { AdminPage, LiveContext } from '../page.js'
import { policyHandlers, policySection, settingsOf } from './signature-policy.js'
import { signerForm } from './signer-form.js'

const STATES = { verified: 'verified', missing: 'not signed', failed: 'not accepted' } as const

const signatures: AdminPage = {
  path: '/browse/{repository}/signatures',
  tab: 'signatures',
  maxFormBytes: 512 * 1024,
  show: async (context) => {
    const { rest, params, configures, forms, path, query } = context
    const key = params.repository ?? ''
    const settings = await settingsOf(rest, key)
    const { policy, why_not: whyNot } = settings
    const title = `Signatures in ${key}`
    if (whyNot !== null) return { title, content: html`<p class="empty">${whyNot}.</p>` }
    const create = configures(key) && { create: { text: 'Trust a signer', form: signerForm(settings, context) } }
    if (!policy)
      return {
        title,
        ...create,
        content: html`<p class="empty">Versions need no signature. Trust a signer to demand one, or to see which versions have one.</p>`,
      }
    return {
      title,
      ...create,
      content: html`${policySection(key, policy, settings, context)}
<section class="signatures"><h2>Stored versions</h2>${live(`${path}?${query}`, await verdicts(context))}${configures(key) && forms.form('verify', { button: 'Verify again' })}</section>`,
    }
  },
  live: verdicts,
  handlers: {
    ...policyHandlers,
    verify: async ({ rest, params: { repository: key = '' } }) => {
      await rest.send('POST', api`/repositories/${key}/signatures/verify`)
      return {
        redirect: `${address.repository(key)}/signatures`,
        notice: 'The stored versions are being verified again.',
      }
    },
  },
}

export const signaturePages: readonly AdminPage[] = [signatures]

async function verdicts({ rest, params, query, path, nowMs }: LiveContext): Promise<LivePart> {
  const key = params.repository ?? ''
  const [state, after] = [query.get('state') ?? undefined, query.get('after')]
  const found = await rest.get(api`/repositories/${key}/signatures`, verdictList, { state, after: after ?? undefined })
  const counts = (['verified', 'missing', 'failed'] as const).map(
    (one, i) =>
      html`${i > 0 && ', '}<a href="${path}?${queryOf({ state: one })}"${one === state && html` aria-current="true"`}>${grouped(found.counts[one])} ${STATES[one]}</a>`,
  )
  const rows = found.items.map((one) =>
    row(
      html`<a href="${address.package(key, one.package, one.version)}">${one.package} ${one.version.replace(/(sha\d+:\w{12})\w+/, '$1…')}</a>`,
      verdictTag(one),
      one.sentence,
      ago(one.checked_at, nowMs),
    ),
  )
  return {
    isChanging: found.is_verifying,
    content: html`<p class="note">${counts}.${state && html` <a href="${path}">Show all</a>`}${found.is_verifying && ' They are being verified again.'}</p>
${table(['Version', 'State', 'Why', 'Checked'], rows, 'There is no such verdict yet.')}${pager(path, { state }, found, after)}`,
  }
}
