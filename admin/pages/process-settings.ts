/** Says on a page with settings that those of the primary's process take precedence. */
import { type Content, html } from '../html.js'

export function processSettingsNote(names: readonly string[]): Content {
  return (
    names.length > 0 &&
    html`<p class="note">The primary was started with ${names.join(' and ')}. Settings of the process take precedence over this page, and can be changed only where the primary is started.</p>`
  )
}
