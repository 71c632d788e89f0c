/** The settings of a repository. Its administrators may describe and publish it; quota and project are up to system administrators. */
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { properties } from '../../table.js'
import { bytes } from '../../units.js'
import { address } from '../address.js'
import type { AdminPage, PageContext } from '../page.js'
import { addressHandlers, addressSection } from './addresses.js'
import { type RepositoryJson, repositoryOf } from './kinds.js'
import { memberHandlers, memberSection } from './members.js'
import { quotaEffect, quotaField, quotaOf } from './quota.js'

const settings: AdminPage = {
  path: '/browse/{repository}/settings',
  tab: 'settings',
  show: async (context) => {
    const { rest, params, configures, administers } = context
    const known = await repositoryOf(rest, params)
    return {
      title: `Settings of ${known.key}`,
      content: html`${known.repo_type === 'virtual' && (await memberSection(known, context))}
${configures(known.key) ? description(known, context) : described(known)}
${addressSection(known, context)}
${administers ? systemSettings(known, context) : systemFacts(known)}`,
    }
  },
  effects: { system: quotaEffect },
  handlers: {
    edit: async ({ rest, params: { repository = '' }, form }) => {
      await rest.send('PATCH', api`/repositories/${repository}`, {
        name: filledValue(form, 'name'),
        description: form.get('description') ?? '',
        is_public: form.has('public'),
        ...(form.has('redeploys') && { allow_redeploy: form.has('redeploy') }),
      })
      return { redirect: `${address.repository(repository)}/settings`, notice: `Saved the settings of ${repository}.` }
    },
    system: async ({ rest, params: { repository = '' }, form }) => {
      await rest.send('PATCH', api`/repositories/${repository}`, {
        project: filledValue(form, 'project') ?? null,
        ...(form.has('quota') && { quota_bytes: quotaOf(form) }),
      })
      return { redirect: `${address.repository(repository)}/settings`, notice: `Saved the settings of ${repository}.` }
    },
    ...addressHandlers,
    ...memberHandlers,
    remove: async ({ rest, params: { repository = '' } }) => {
      await rest.send('DELETE', api`/repositories/${repository}`)
      return { redirect: '/browse', notice: `Removed the repository ${repository}.` }
    },
  },
}

export const settingsPages: readonly AdminPage[] = [settings]

function description(known: RepositoryJson, { forms }: PageContext): Content {
  const hint = 'Clients that have the old file notice that its checksum changed'
  return html`<section><h2>General</h2>${forms.form('edit', { button: 'Save' }, (fields) => [
    fields.text('description', 'Description', { value: known.description }),
    fields.check('public', 'Anybody can read it, also without an account', { on: known.is_public }),
    known.repo_type === 'local' &&
      !known.snapshot_of &&
      html`<input type="hidden" name="redeploys" value="yes">${fields.check('redeploy', 'Published files may be overwritten', { on: known.allow_redeploy, hint })}`,
    fields.more(
      'More',
      fields.text('name', 'Name', { value: known.name, hint: `Addresses keep the key, ${known.key}` }),
    ),
  ])}</section>`
}

function described({ name, description, is_public, repo_type, allow_redeploy }: RepositoryJson): Content {
  const overwrites: [string, Content] = ['Published files', allow_redeploy ? 'may be overwritten' : 'never change']
  return properties(
    ['Name', name],
    ['Description', description || '—'],
    ['Readable by', is_public ? 'anybody' : 'those with access'],
    ...(repo_type === 'local' ? [overwrites] : []),
  )
}

/** Virtual repositories and snapshots do not grow, so they need no quota. */
function systemSettings(known: RepositoryJson, { forms }: PageContext): Content {
  const stores = known.repo_type !== 'virtual' && !known.snapshot_of
  const hidden = { used: String(known.used_bytes ?? 0) }
  return html`<section id="quota"><h2>${stores ? 'Project and quota' : 'Project'}</h2>${forms.form(
    'system',
    { button: 'Save', hidden },
    (fields) => [
      fields.choose('project', 'Project', 'project', {
        value: known.project,
        hint: 'Its members get their roles here, too',
      }),
      stores && quotaField(fields, known.quota_bytes),
    ],
  )}</section>
${forms.form('remove', { button: `Remove ${known.key}`, danger: stores || known.snapshot_of ? 'Remove this repository and everything in it' : 'Remove this repository; its members stay' })}`
}

function systemFacts({ project, quota_bytes, created_at }: RepositoryJson): Content {
  return properties(
    ['Project', project ?? '—'],
    ['Quota', quota_bytes === null ? 'none' : bytes(quota_bytes)],
    ['Created', created_at.slice(0, 10)],
  )
}
