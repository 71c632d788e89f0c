/** Removing versions after a question that names them, and bringing them back. */
import { removedList } from '../../../protocol/rest/shapes/records.js'
import { type Content, type Html, html } from '../../html.js'
import { api, apiBelow } from '../../rest.js'
import { ago, moment, row, table } from '../../table.js'
import { address } from '../address.js'
import type { AdminPage, FormSubmission, PageContext } from '../page.js'
import { isDigest, nameOf, type PackageVersion, shortened, type VersionRow } from './version.js'

const MOST_REMOVED = 20

export const removalHandlers: NonNullable<AdminPage['handlers']> = {
  remove: async (submitted) => {
    const { rest, params, chosen } = submitted
    await chosen((path) => rest.send('DELETE', apiBelow`/repositories/${params.repository ?? ''}/artifacts/${path}`))
    return { redirect: listOf(submitted), notice: `Removed ${whatOf(submitted)}. To undo it, choose Restore below.` }
  },
  restore: async (submitted) => {
    const { rest, params, of } = submitted
    await rest.send('POST', `${apiBelow`/repositories/${params.repository ?? ''}/artifacts/${of}`}/restore`)
    return { redirect: listOf(submitted), notice: `Restored ${whatOf(submitted)}.` }
  },
}

function listOf({ params }: FormSubmission): string {
  return address.package(params.repository ?? '', params.name ?? '', undefined, 'versions')
}

function whatOf({ params, form }: FormSubmission): string {
  return `${params.name} ${form.get('versions') ?? ''}`.trim()
}

/** `back`: the list in which they were chosen. */
export function removalQuestion(
  { forms }: PageContext,
  { package: name, repository }: PackageVersion,
  picked: readonly VersionRow[],
  back: string,
): Html {
  const versions = picked.map(nameOf).join(', ')
  const tags = picked.flatMap((one) => one.tags.filter((tag) => tag !== nameOf(one)))
  const paths = picked.map(({ path }) => path !== null && html`<input type="hidden" name="of" value="${path}">`)
  const them = picked.length === 1 ? 'it' : 'them'
  const options = {
    button: `Remove ${picked.length === 1 ? versions || name : `${picked.length} versions`}`,
    hidden: { versions },
  }
  return html`<section class="question"><h2>Remove ${name} ${versions} from ${repository}?</h2>
<p>Nobody can install ${them} any more${tags.length > 0 && `, not even as ${tags.join(' or ')}`}. You can restore ${them} here for some days.</p>
${forms.form('remove', { ...options, query: { tab: 'versions' } }, () => paths)}<p><a href="${back}">Keep ${them}</a></p></section>`
}

/** Only for people who change the repository. `withDigests`: manifests that never had a tag are listed, too. */
export async function removedSection(
  { rest, params, forms, nowMs, publishes, removes }: PageContext,
  name: string,
  withDigests = false,
): Promise<Content> {
  const key = params.repository ?? ''
  if (!publishes(key) && !removes(key)) return undefined
  const found = await rest.find(api`/repositories/${key}/removed`, removedList, { package: name })
  const items = found?.items.filter(({ label }) => withDigests || !isDigest(label)) ?? []
  if (items.length === 0) return undefined
  const rows = items.slice(0, MOST_REMOVED).map(({ label, path, removed_at, restorable_until }) => {
    const versions = shortened(label)
    const options = { button: 'Restore', label: `Restore ${versions || name}`, of: path, hidden: { versions } }
    return row(
      html`<s>${versions || name}</s>`,
      ago(removed_at, nowMs),
      moment(restorable_until),
      publishes(key) && forms.form('restore', { ...options, query: { tab: 'versions' } }),
    )
  })
  return html`<section class="removed-versions"><h2>Removed</h2>${table(['Removed version', 'Removed', 'Can be restored until', ''], rows, '')}${items.length > MOST_REMOVED && html`<p><a href="${address.repository(key)}/removed">All that was removed from ${key}</a></p>`}</section>`
}
