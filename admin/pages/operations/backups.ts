/** Backups: whether there is a new one, how to make and verify one, and the command that restores one. */

import type { z } from 'zod'
import { backupSettingsResource } from '../../../protocol/rest/resources/backup-settings.js'
import { backupList, type backupShape } from '../../../protocol/rest/shapes/backups.js'
import { scheduleList } from '../../../protocol/rest/shapes/jobs.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { command } from '../../../protocol/runtime/shell-command.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, moment, numbers, row, table } from '../../table.js'
import { bytes, grouped } from '../../units.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { recoveryKeySection, settingsSection, setupHandlers } from './backup-setup.js'
import { rhythmOf } from './job-words.js'
import { started, startJob } from './jobs.js'

const SHOWN = 100
const SUSPENDED =
  'Backups are suspended, because this primary was restored and the original may still use the place. If it replaces the original, save the settings below. If it is a trial copy, leave them, or choose another place.'

export const backupPages: readonly AdminPage[] = [
  {
    path: '/admin/backups',
    link: { text: 'Backups', for: 'auditor' },
    show: async (context) => {
      const { rest, query, path, forms, administers, nowMs } = context
      const settings = await rest.get(api`/backup-settings`, backupSettingsResource.shape)
      const missingKey = await recoveryKeySection(context)
      const setup = (problem: string) => ({
        title: 'Backups',
        content: html`<p class="problem" role="alert">${problem}</p>${missingKey}${settingsSection(settings, context)}`,
      })
      // A place that has stopped working is corrected on this page.
      const found = await rest.get(api`/backups`, backupList).catch((error: unknown) => {
        if (error instanceof RegistryError) return error.message
        throw error
      })
      if (typeof found === 'string') return setup(`The backups cannot be read. ${found}.`)
      const { items, damaged, is_on, is_late, newest_at } = found
      if (settings.is_suspended) return setup(SUSPENDED)
      if (!is_on)
        return setup(
          is_late ? 'No more backups are made: the primary was started without CAIRN_BACKUP.' : 'There are no backups.',
        )
      const chosen = query.get('restore')
      if (chosen !== null || forms.typed('restore'))
        return {
          title: 'Restore',
          content: restoring(
            items.find(({ id }) => id === chosen),
            settings.place ?? '',
            context,
          ),
        }
      const start = Math.max(0, Number(query.get('from')) || 0)
      const rows = items
        .slice(start, start + SHOWN)
        .map(({ id, at, full_at, bytes: size }) =>
          row(
            moment(at),
            at === full_at ? 'full' : 'incremental',
            bytes(size),
            html`<div class="actions">${administers && forms.form('verify', { button: 'Verify', of: id, label: `Verify the backup of ${at}` })}<a class="way" href="${path}?${queryOf({ restore: id })}" aria-label="Restore from the backup of ${at}">Restore …</a></div>`,
          ),
        )
      const schedule = (await rest.get(api`/job-schedules`, scheduleList)).items.find(({ kind }) => kind === 'backup')
      const leftOut = items[0]?.left_out ?? 0
      const first = damaged.length === 0 && items.find(({ begun_at }) => begun_at !== null)?.begun_at
      return {
        title: 'Backups',
        content: html`${is_late && html`<p class="problem" role="alert">${newest_at === null ? 'The first backup is overdue' : 'The newest backup is too old'}. The last run of the job says why.</p>`}${missingKey}
${damaged.map((file) => html`<p class="problem" role="alert">The manifest <code>${file}</code> is damaged, so its backup cannot be restored. Move that file elsewhere, and make a new backup.</p>`)}
${newest_at !== null && html`<p>The newest backup was made ${ago(newest_at, nowMs)}.${typeof first === 'string' && html` Any moment from ${moment(first)} to ${moment(newest_at)} can be restored.`}${leftOut > 0 && html` A restore lacks the files that were gone before a backup could copy them: ${grouped(leftOut)} at most.`}</p>`}
${schedule && html`<p>Schedule: ${schedule.is_paused ? 'paused' : html`${rhythmOf(schedule)}. The next run is due at ${moment(schedule.next_at)}`}.</p>`}
<div class="actions">${administers && !missingKey && [forms.form('create', { button: 'Back up now', isMain: true }), forms.form('create', { button: 'Back up everything anew', of: 'full', hidden: { full: 'yes' } })]}<a class="way" href="${adminPath`/jobs/schedules/backup`}">Schedule and runs</a></div>
${table(['Made', 'Kind', numbers('Size'), ''], rows, 'There is no backup yet.')}
${items.length > start + SHOWN && html`<p><a href="${path}?from=${start + SHOWN}">Older</a></p>`}
${settingsSection(settings, context)}`,
      }
    },
    effects: { restore: restoreEffect },
    needsFreshLogin: ['new-key', 'use-key'],
    handlers: {
      ...setupHandlers,
      create: ({ rest, form }) => startJob(rest, 'backup', form.has('full') ? { full: true } : {}),
      verify: ({ rest, of }) => startJob(rest, 'backup-verify', { backup: of }),
      restore: async ({ rest, form, of }) => {
        const [as, at] = [filledValue(form, 'as'), filledValue(form, 'at')]
        const body = {
          repository: filledValue(form, 'repository') ?? '',
          recovery_key: filledValue(form, 'recovery_key') ?? '',
          ...(of === '' ? {} : { backup: of }),
          ...(as === undefined ? {} : { as }),
          ...(at === undefined ? {} : { to_time: at }),
        }
        return started(await rest.send('POST', api`/backups/restore-repository`, body))
      },
    },
  },
]

/** A single repository is restored while the primary runs. Restoring everything takes a command on the primary's machine. */
function restoring(
  chosen: z.output<typeof backupShape> | undefined,
  place: string,
  { administers, forms }: PageContext,
): Content {
  const id = chosen ? ` --backup-id ${chosen.id}` : ''
  const from = chosen ? html`the backup of ${moment(chosen.at)}` : 'the newest backup'
  return html`${
    administers &&
    html`<section><h2>Restore one repository from ${from}</h2>
<p class="note">This also restores a removed repository, which is private then unless it was public when it was removed.</p>
${forms.form(
  'restore',
  { button: 'Restore repository', ...(chosen && { of: chosen.id, query: { restore: chosen.id } }) },
  (fields) => [
    fields.choose('repository', 'Repository', 'repository', {
      required: true,
      hint: 'Its name at the time of the backup',
    }),
    fields.text('as', 'Restore as a copy named', { hint: 'Empty: the repository itself is changed' }),
    fields.text('recovery_key', 'Recovery key', {
      type: 'password',
      required: true,
      hint: 'Content of the file recovery.key. It is not stored',
    }),
    fields.more(
      'As it was at an earlier time',
      fields.text('at', 'State at', { type: 'datetime-local', hint: 'UTC. Empty: the time of the backup' }),
    ),
  ],
)}</section>`
  }
<section><h2>Restore everything from ${from}</h2>
<p>You need the file with the recovery key, and the settings that the primary was started with. Stop the primary, and run on its machine:</p>
<pre tabindex="0">cairn backup restore --recovery-key-file recovery.key --in-place${id}</pre>
<p>On a new machine, with an empty database and the old host name and port:</p>
<pre tabindex="0">cairn backup restore --recovery-key-file recovery.key --data NEW${id} ${command`--backup ${place}`}</pre>
<p class="note">Nodes take back what the backup lacks, and go on by themselves. With <code>--in-place</code>, the present state is backed up first, and the command says how to go back to it.</p></section>`
}

function restoreEffect(typed: URLSearchParams): Content {
  const [key, copy] = [filledValue(typed, 'repository'), filledValue(typed, 'as')]
  if (key === undefined) return undefined
  return copy === undefined
    ? `The versions, tags and notes in ${key} become what they were in the backup. Versions that were published later stay.`
    : `${key} stays as it is. A private repository ${copy} gets what it held in the backup.`
}
