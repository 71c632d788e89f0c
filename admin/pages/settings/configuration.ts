/** Which configuration file owns a resource: the whole list, and the note on the pages of those resources. */
import { type OwnedResource, ownedResourceList } from '../../../protocol/rest/shapes/configuration.js'
import { type Content, html } from '../../html.js'
import { api, type RestReader } from '../../rest.js'
import { pager, row, table } from '../../table.js'
import type { AdminPage } from '../page.js'

const MOST_NAMED = 3

export const configurationPages: readonly AdminPage[] = [
  {
    path: '/admin/configuration',
    link: { text: 'Configuration files', for: 'auditor' },
    show: async ({ rest, query }) => {
      const after = query.get('after') ?? undefined
      const { items, next } = await rest.get(api`/configuration/resources`, ownedResourceList, { after })
      const rows = items.map(({ noun, name, page, file, owner, is_made }) =>
        row(html`<a href="${page}">${noun} ${name}</a>`, file, owner, is_made ? 'yes' : 'no'),
      )
      return {
        title: 'Configuration files',
        content: html`<p class="note">These resources are described in files that <code>cairn apply</code> or the start of the primary has applied. Pruning removes only those that their file has made or adopted.</p>
${table(['Resource', 'File', 'Owner', 'Made or adopted'], rows, 'No file has been applied.')}
${pager('/admin/configuration', {}, { next }, query.get('after'))}`,
      }
    },
  },
]

/** `page`: the path of the page that shows the resources. */
export async function ownerNote(rest: RestReader, page: string): Promise<Content> {
  // Some pages must work while the database does not.
  const owned = await rest
    .get(api`/configuration/resources`, ownedResourceList, { page, limit: String(MOST_NAMED) })
    .catch(() => undefined)
  if (!owned?.items.length) return ''
  return html`<p class="note">${owned.items.map(sentenceOf)}Applying a file again undoes changes to the fields that it names, except for blocks and other emergency measures. <a href="/admin/configuration">${owned.next === null ? 'All that files own' : 'Files own more on this page'}</a></p>`
}

function sentenceOf({ file, owner, noun, name }: OwnedResource): Content {
  const place = owner.endsWith(file) ? html`<code>${owner}</code>` : html`<code>${file}</code> of <code>${owner}</code>`
  return html`The file ${place} owns the ${`${noun} ${name}`.trim()}. `
}
