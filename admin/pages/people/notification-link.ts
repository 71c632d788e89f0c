/** The button "Tell me when …", which leads from a package, a repository or its rules to the form of a new notification. */
import { type Content, html } from '../../html.js'
import { queryOf } from '../../rest.js'
import type { PageContext } from '../page.js'

export const NEW_NOTIFICATION = '/admin/new/notification'

/** Nodes send no messages, and have no such button. */
export function tellMeWhen(
  { hasAccounts }: Pick<PageContext, 'hasAccounts'>,
  subject: { repository: string; package?: string; about?: 'rules' },
): Content {
  return hasAccounts && html`<a class="way" href="${NEW_NOTIFICATION}?${queryOf(subject)}">Tell me when …</a>`
}
