/** The page of a package, with its tabs. */

import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Html, html } from '../../html.js'
import { address } from '../address.js'
import type { AdminPage, PageContext, PageView } from '../page.js'
import { dependenciesTab } from './dependencies.js'
import { filesTab } from './files.js'
import { advisoriesOf } from './glance.js'
import { type OpenPackage, openPackage, packageView } from './head.js'
import { historyOf } from './history.js'
import { inventoryTab } from './inventory.js'
import { overviewTab } from './overview.js'
import { removalHandlers, removedSection } from './removal.js'
import { versionsTab } from './versions.js'

const TABS = {
  overview: overviewTab,
  versions: versionsTab,
  history: async (context, { version, newest }) =>
    (await historyOf(context, version.package, newest.items)) ??
    html`<p class="empty">Nobody has published or blocked it here.</p>`,
  contents: inventoryTab,
  dependencies: dependenciesTab,
  files: filesTab,
} satisfies Record<string, (context: PageContext, open: OpenPackage) => Promise<Html> | Html>

export const packagePages: readonly AdminPage[] = [
  {
    path: '/browse/{repository}/package/{name*}',
    isOpen: true,
    show: async (context) => {
      const { params, query } = context
      const [name, asked] = [params.name ?? '', query.get('version') || undefined]
      const wanted = query.get('tab') ?? ''
      const filesAfter = (wanted === 'files' && query.get('after')) || undefined
      const open = await openPackage(context, name, asked, { prefersStored: true, filesAfter })
      if (open instanceof RegistryError) return absent(context, open, asked)
      const tab = isTab(wanted) ? wanted : 'overview'
      const { failed } = open
      if (!failed || tab === 'versions' || tab === 'history')
        return packageView(context, open, tab, await TABS[tab](context, open))
      return {
        ...packageView(context, open, tab, [
          refusal(context, failed.error, asked),
          await advisoriesOf(context, name, asked),
        ]),
        status: statusOf(failed.error),
      }
    },
    handlers: removalHandlers,
  },
]

function isTab(name: string): name is keyof typeof TABS {
  return Object.hasOwn(TABS, name)
}

/** A package whose versions were all removed still has a history, and can be brought back. */
async function absent(context: PageContext, error: RegistryError, asked: string | undefined): Promise<PageView> {
  const [key, name] = [context.params.repository ?? '', context.params.name ?? '']
  const history = await historyOf(context, name)
  return {
    title: name,
    trail: [{ text: key, path: address.repository(key) }],
    status: statusOf(error),
    content: html`${history && error.kind === 'missing' ? html`<p class="notice">All its versions were removed.</p>` : refusal(context, error, asked)}${await removedSection(context, name)}${history && html`<section><h2>History</h2>${history}</section>`}`,
  }
}

function refusal({ params }: PageContext, error: RegistryError, version: string | undefined): Html {
  return html`<p class="problem" role="alert">${error.message}.</p>
<p><a href="${address.why(params.repository ?? '', params.name ?? '', version)}">Why, and who can change it</a></p>`
}

function statusOf({ kind }: RegistryError): number {
  return kind === 'forbidden' ? 403 : 404
}
