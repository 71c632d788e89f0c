/** The parts of the page Backups that set backups up: the recovery key and the place. */

import { backupSettingsResource, type ShownBackupSettings } from '../../../protocol/rest/resources/backup-settings.js'
import { recoveryKeyShape, wholeRecoveryKeyShape } from '../../../protocol/rest/shapes/backups.js'
import { copyable } from '../../copy.js'
import type { Forms } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { properties } from '../../table.js'
import { secretField, sendWithSecret } from '../kept-secrets.js'
import type { PageContext } from '../page.js'
import { processSettingsNote } from '../process-settings.js'
import { controlsOf, valuesIn } from '../resource-form.js'
import type { FormHandler } from '../resource-pages.js'

const PATH = '/admin/backups'
const SECRET = { form: 'backups', field: 'secret_access_key' }
const { fields } = backupSettingsResource

/** Empty if the registry has a recovery key. */
export async function recoveryKeySection({ rest, forms, administers }: PageContext): Promise<Content> {
  if (await rest.find(api`/recovery-key`, recoveryKeyShape)) return undefined
  return html`<section><h2>Recovery key</h2>
<p>Backups are encrypted with a recovery key that only you keep. There is none yet, so no backup can be made.</p>
${administers && [forms.wasRefused('use-key') && confirmation(forms), forms.form('new-key', { button: 'Create the recovery key', isMain: true })]}
<p class="note">To create it on your own machine instead, run <code>cairn recovery create --out recovery.key</code>.</p></section>`
}

export function settingsSection(settings: ShownBackupSettings, context: PageContext): Content {
  const { forms, administers } = context
  const { place, keep, alarm_hours, access_key_id, from_process } = settings
  const hint = access_key_id === null ? 'It is never shown again' : fields.secret_access_key.hint
  const changing = () => [
    forms.form('save', { button: 'Try and save' }, (builder) => {
      const { access_key_id: id, ...others } = controlsOf(builder, fields, settings)
      const secret = secretField(builder, context, { ...SECRET, name: 'save', label: 'Secret access key' }, { hint })
      return [Object.values(others), builder.more('Credentials of a bucket', [id, secret], access_key_id !== null)]
    }),
    place !== null && forms.form('stop', { button: 'Stop backups', danger: 'Stop making backups' }),
  ]
  const summary = properties(['Place', place ?? 'none'], ['Keep', keep], ['Alarm after', `${alarm_hours} hours`])
  return html`<section><h2>Settings</h2>${processSettingsNote(from_process)}
${administers && !from_process.includes('CAIRN_BACKUP') ? changing() : summary}</section>`
}

export const setupHandlers: Readonly<Record<string, FormHandler>> = {
  'new-key': async ({ rest }) => {
    const { recovery_key: key } = wholeRecoveryKeyShape.parse(await rest.send('POST', api`/recovery-key/generate`))
    return {
      view: async ({ forms }) => ({
        title: 'Recovery key',
        content: html`<p>Save this key as the file <code>recovery.key</code> or in a password manager, away from the registry. Cairn does not store it, and no backup can be restored without it.</p>
${copyable(key, 'Recovery key', true)}${confirmation(forms)}`,
      }),
    }
  },
  'use-key': async ({ rest, form }) => {
    await rest.send('POST', api`/recovery-key/confirm`, { recovery_key: form.get('recovery_key') ?? '' })
    return { redirect: PATH, notice: 'The recovery key is in use.' }
  },
  save: async (submission) => {
    const { rest, form } = submission
    await sendWithSecret(submission, SECRET, (given) => {
      const values = valuesIn(form, fields)
      // A secret that was kept from a refused form cannot be emptied.
      const secret = values.access_key_id || form.get(SECRET.field) ? given?.trim() : undefined
      return rest.send('PUT', api`/backup-settings`, { ...values, secret_access_key: secret })
    })
    return { redirect: PATH, notice: 'The place works, and is saved.' }
  },
  stop: async ({ rest }) => {
    await rest.send('DELETE', api`/backup-settings`)
    return { redirect: PATH, notice: 'No more backups are made. Those that exist stay in their place.' }
  },
}

function confirmation(forms: Forms): Content {
  return forms.form('use-key', { button: 'Use this key' }, (builder) =>
    builder.text('recovery_key', 'Your saved copy', {
      type: 'password',
      required: true,
      hint: 'Paste the key from where you have saved it',
    }),
  )
}
