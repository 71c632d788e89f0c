/** Versions that were removed from a repository, with a form that brings them back. */
import { removedList } from '../../../protocol/rest/shapes/records.js'
import { html } from '../../html.js'
import { api, apiBelow } from '../../rest.js'
import { ago, moment, pager, row, table } from '../../table.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import { nameOf } from '../packages/version.js'
import type { AdminPage } from '../page.js'

const removed: AdminPage = {
  path: '/browse/{repository}/removed',
  tab: 'removed',
  show: async (context) => {
    const { rest, params, query, forms, path, nowMs } = context
    const key = params.repository ?? ''
    const after = query.get('after')
    const found = await rest.get(api`/repositories/${key}/removed`, removedList, { after: after ?? undefined })
    const chosen = forms.selection('restore', 'Restore')
    const isPlain = found.items.every(({ version }) => version === '')
    const rows = found.items.map((one) =>
      row(
        html`${chosen.box(one.path, `${one.package} ${one.version}`)} ${one.package}`,
        ...(isPlain ? [] : [nameOf({ version: one.version, tags: [] })]),
        ago(one.removed_at, nowMs),
        moment(one.restorable_until),
      ),
    )
    return {
      title: `Removed from ${key}`,
      content: html`${table([...(isPlain ? ['File'] : ['Package', 'Version']), 'Removed', 'Can be restored until'], rows, 'Nothing was removed lately. What somebody removes can be restored here for some days.')}
${rows.length > 0 && chosen.form}${pager(path, {}, found, after)}`,
    }
  },
  handlers: {
    restore: async ({ rest, params, form, chosen }) => {
      const key = params.repository ?? ''
      await chosen((path) => rest.send('POST', `${apiBelow`/repositories/${key}/artifacts/${path}`}/restore`))
      const paths = form.getAll('of')
      const what = paths.length === 1 ? paths[0] : count(paths.length, 'item')
      return { redirect: address.repository(key), notice: `Restored ${what}.` }
    },
  },
}

export const removedPages: readonly AdminPage[] = [removed]
