/** Whether a page shows its lines for PowerShell or for a POSIX shell. The browser's system decides, unless the visitor has chosen. */
import type { HttpRequest } from '../../protocol/http/request.js'
import { type Html, html } from '../html.js'
import { queryOf } from '../rest.js'

export type ShellChoice = 'posix' | 'powershell'

/** A CI job need not run on the visitor's system, so the browser does not count for it. */
export function shellOf(request: HttpRequest, query: URLSearchParams): ShellChoice {
  const chosen = query.get('shell')
  if (chosen === 'posix' || chosen === 'powershell') return chosen
  return query.get('where') !== 'ci' && request.headers.get('user-agent')?.includes('Windows') ? 'powershell' : 'posix'
}

export function shellLinks({ path, query, shell }: { path: string; query: URLSearchParams; shell: ShellChoice }): Html {
  const link = (choice: ShellChoice, text: string) =>
    html`<a href="${path}?${queryOf({ ...Object.fromEntries(query), shell: choice })}"${shell === choice && html` aria-current="true"`}>${text}</a>`
  return html`<nav class="orders" aria-label="Operating system">${link('posix', 'Linux and macOS')}${link('powershell', 'Windows (PowerShell)')}</nav>`
}
