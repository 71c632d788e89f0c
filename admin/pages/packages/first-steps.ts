/** What the home page suggests while nothing has been published or downloaded. */
import { manualPath } from '../../../protocol/runtime/manual.js'
import { type Html, html } from '../../html.js'
import { START_PATH } from '../protection/start.js'
import { card } from '../repositories/sections.js'

export function firstSteps(administers: boolean): Html {
  const forEverybody = [
    card(manualPath('clients/overview'), 'Connect a client', 'Point npm, pip, Maven or Docker at a repository.'),
    card(manualPath('first-steps/first-package'), 'Publish a package', 'Follow one package from publish to install.'),
  ]
  const forAdministrators = [
    card(START_PATH, 'Start protection', 'Block malware, show advisories and set a minimum age in one step.'),
    card(manualPath('operating/backup'), 'Set up backups', 'Name a folder or a bucket, and make a recovery key.'),
    card('/admin/identity-providers', 'Let people in', 'Connect your single sign-on.'),
    card(manualPath('operating/messages'), 'Set up mail', 'Tell people when a version that they use turns bad.'),
    card('/admin/nodes/join', 'Add a node', 'Serve another office from a cache of its own.'),
    card('/admin/imports?new=yes', 'Move in', 'Import the packages of your old registry.'),
  ]
  return html`<section><h2>First steps</h2><ul class="choices">${forEverybody}${administers && forAdministrators}</ul></section>`
}
