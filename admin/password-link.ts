/** The page behind a password link, where a user who is not logged in chooses a password. */
import { type Content, html } from './html.js'
import { problemAlert } from './login.js'

export const PASSWORD_LINK = '/admin/password'
export const PASSWORD_LINK_TITLE = 'Choose a password'

/** Without `user` the link is not valid, and the page only says so. */
export function passwordLinkForm(ticket: string, user: string | undefined, problem?: string): Content {
  const form = html`<form method="post" action="${PASSWORD_LINK}">
<input type="hidden" name="ticket" value="${ticket}">
<label>User name <input name="username" value="${user}" autocomplete="username" readonly></label>
<label>New password <input name="password" type="password" autocomplete="new-password" required minlength="8" maxlength="256" autofocus></label>
<label>New password again <input name="again" type="password" autocomplete="new-password" required></label>
<button>Set password</button>
</form>`
  return html`<section class="entry"><h1>${PASSWORD_LINK_TITLE}</h1>${problemAlert(problem)}${user !== undefined && form}</section>`
}
