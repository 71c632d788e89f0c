/** REST endpoints that inspect, install and configure plugins, show their logs, and try a validator. */
import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { jobShape } from '../../../protocol/rest/shapes/jobs.js'
import { afterNumber, limit, numberedPage, pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import { pluginList, pluginLogList, pluginPreviewShape, pluginShape } from '../../../protocol/rest/shapes/plugins.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { jobJson } from '../../jobs/jobs.endpoints.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { OpenPlugins } from './open.js'
import { type InstalledPlugin, type PluginCode, WHEN_BROKEN } from './plugin.js'
import type { PluginChanges } from './plugins.js'
import type { PluginValues } from './settings.js'
import { TRIAL_JOB, triedRepositories } from './trial.js'
import { kindsOf, wantsOf } from './wants.js'

export interface PluginEndpointParts {
  plugins: OpenPlugins
  jobs: Pick<Jobs, 'add'>
  metadata: Metadata
  gate: Pick<Gate, 'mayAdminister'>
}

const PATH = `${API}/plugins` as const

const pattern = z.string().regex(/^[\w.*-]{1,200}$/, 'must be the key of a repository, or a pattern with "*"')
const sha256 = z.string().regex(/^[0-9a-f]{64}$/, 'must be 64 lowercase hexadecimal digits')

const code = {
  source: z.string().optional().meta({ description: 'The JavaScript, at most 512 KiB' }),
  url: z.string().max(2048).optional().meta({ description: 'In place of `source`. It needs `sha256` or `signed_by`' }),
  signed_by: z.string().max(100_000).optional().meta({ description: 'OpenPGP key that made the signature at URL.asc' }),
}
const agreed = sha256.meta({ description: 'The digest of the code that you agree to, as the preview shows it' })

const choices = z
  .strictObject({
    is_enabled: z.boolean(),
    repositories: z.array(pattern).min(1).max(100).meta({ description: 'What the plugin sees. Default: all' }),
    deadline_ms: z.number().int().min(10).max(60_000).meta({ description: 'For a validator. Default: 2000' }),
    when_broken: z
      .enum(WHEN_BROKEN)
      .meta({ description: 'The verdict of a validator that fails or is late. Default: refuse' }),
    only_reports: z
      .boolean()
      .meta({ description: 'A validator refuses nothing, and logs what it would. Default: false' }),
    settings: z.record(z.string(), z.unknown()).meta({ description: 'Only those that change; null removes a value' }),
  })
  .partial()

export function pluginEndpoints({ plugins, jobs, metadata, gate }: PluginEndpointParts) {
  const json = (plugin: InstalledPlugin, principal: Principal): z.input<typeof pluginShape> => {
    const failure = plugins.runtime.failureOf(plugin.name)
    return {
      ...described(plugin, plugin, gate.mayAdminister(principal)),
      is_enabled: plugin.isEnabled,
      repositories: plugin.repositories,
      deadline_ms: plugin.deadlineMs,
      when_broken: plugin.whenBroken,
      only_reports: plugin.onlyReports ?? false,
      installed_at: plugin.installedAt,
      failing_since: failure?.since ?? null,
      failure: failure?.sentence ?? null,
    }
  }
  return [
    endpoint({
      name: 'plugins.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists the plugins that are installed',
      access: 'auditor',
      query: pageQuery,
      reply: pluginList,
      handle: async ({ query, principal }) => {
        const { items, next } = pageFrom(plugins.installed.list(), ({ name }) => name, query)
        return { items: items.map((plugin) => json(plugin, principal)), next }
      },
    }),
    endpoint({
      name: 'plugins.preview',
      method: 'POST',
      path: `${API}/plugin-previews`,
      summary: 'Tells what a plugin wants, and what is new about it, without installing it',
      access: 'administrator',
      body: z.strictObject({ ...code, sha256: sha256.optional() }),
      reply: pluginPreviewShape,
      handle: async ({ body }) => {
        const found = await plugins.obtain(body)
        const before = plugins.installed.find(found.manifest.name)
        const granted = before ? wantsOf(before.manifest) : []
        return {
          ...described(found, before ?? { settings: {}, secrets: {} }, true),
          installed_version: before?.manifest.version ?? null,
          new_wants: wantsOf(found.manifest).filter((want) => !granted.includes(want)),
        }
      },
    }),
    endpoint({
      name: 'plugins.install',
      method: 'POST',
      path: PATH,
      summary: 'Installs a plugin, and grants what it wants. It is disabled unless you enable it',
      access: 'administrator',
      body: choices.extend({ ...code, sha256: agreed }),
      reply: pluginShape,
      status: 201,
      handle: async ({ body, note, response, principal }) => {
        const found = await plugins.obtain(body)
        Object.assign(note, { created: found.manifest.name, ...codeNote(found), ...choicesNote(body) })
        const plugin = await plugins.installed.install(found, changesOf(body))
        response.headers.location = `${PATH}/${plugin.name}`
        return json(plugin, principal)
      },
    }),
    endpoint({
      name: 'plugins.get',
      method: 'GET',
      path: `${PATH}/{name}`,
      summary: 'Returns a plugin',
      access: 'auditor',
      reply: pluginShape,
      handle: async ({ params, principal }) => json(plugins.installed.get(params.name), principal),
    }),
    endpoint({
      name: 'plugins.update',
      method: 'PUT',
      path: `${PATH}/{name}`,
      summary: 'Replaces the code of a plugin, and grants what it wants. Its settings and its store stay',
      access: 'administrator',
      body: choices.extend({ ...code, sha256: agreed }),
      reply: pluginShape,
      handle: async ({ params, body, note, principal }) => {
        const { name } = plugins.installed.get(params.name)
        const found = await plugins.obtain(body)
        Object.assign(note, codeNote(found), choicesNote(body))
        return json(await plugins.installed.update(name, found, changesOf(body)), principal)
      },
    }),
    endpoint({
      name: 'plugins.configure',
      method: 'PATCH',
      path: `${PATH}/{name}`,
      summary:
        'Enables, disables or configures a plugin. An integration that is enabled again continues where it stopped',
      access: 'administrator',
      body: choices,
      reply: pluginShape,
      handle: async ({ params, body, note, principal }) => {
        Object.assign(note, choicesNote(body))
        return json(await plugins.installed.configure(params.name, changesOf(body)), principal)
      },
    }),
    endpoint({
      name: 'plugins.delete',
      method: 'DELETE',
      path: `${PATH}/{name}`,
      summary: 'Removes a plugin with its settings, store and log',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params }) => plugins.installed.remove(params.name),
    }),
    endpoint({
      name: 'plugin_logs.list',
      method: 'GET',
      path: `${PATH}/{name}/logs`,
      summary: 'Lists what a plugin printed and why it failed, the newest line first',
      access: 'administrator',
      query: z.strictObject({ limit, after: afterNumber }),
      reply: pluginLogList,
      handle: async ({ params, query }) => {
        const { name } = plugins.installed.get(params.name)
        const { items, next } = await numberedPage(query, (page) => plugins.log.lines(name, page))
        return { items: items.map(({ id, at, isFailure, text }) => ({ id, at, is_failure: isFailure, text })), next }
      },
    }),
    endpoint({
      name: 'plugins.try',
      method: 'POST',
      path: `${PATH}/{name}/trials`,
      summary: 'Starts a job that tries a validator on the versions that are stored, without effect',
      access: 'administrator',
      body: z.strictObject({
        repository: pattern.optional().meta({ description: "Default: the plugin's repositories" }),
      }),
      reply: jobShape,
      status: 202,
      handle: async ({ params, body, principal }) => {
        // The input is checked now, because a job that fails at its start would raise an alarm.
        triedRepositories(plugins.installed.get(params.name), body.repository, metadata)
        return jobJson(await jobs.add(TRIAL_JOB, { plugin: params.name, ...body }, principal.name))
      },
    }),
  ]
}

function described({ manifest, sha256: digest, origin }: PluginCode, values: PluginValues, isAdministrator: boolean) {
  const { name, version, description } = manifest
  const settings = Object.entries(manifest.settings).map(([setting, { type, about, optional, default: fallback }]) => {
    const own = (type === 'secret' ? values.secrets : values.settings)[setting]
    const isHidden = type === 'secret' || (type === 'url' && !isAdministrator)
    const value = isHidden ? null : (own ?? fallback ?? null)
    return {
      name: setting,
      type,
      about,
      is_required: !optional && fallback === undefined,
      is_set: own !== undefined,
      value,
    }
  })
  const wants = wantsOf(manifest)
  return {
    name,
    version,
    description,
    kinds: kindsOf(manifest),
    wants,
    sha256: digest,
    origin: origin ?? null,
    settings,
  }
}

function changesOf(body: z.output<typeof choices>): PluginChanges {
  const { is_enabled: isEnabled, repositories, deadline_ms: deadlineMs, when_broken: whenBroken, settings } = body
  return { isEnabled, repositories, deadlineMs, whenBroken, onlyReports: body.only_reports, settings }
}

function codeNote({ manifest, sha256: digest }: PluginCode): object {
  return { version: manifest.version, sha256: digest, wants: wantsOf(manifest).join('; ') }
}

/** Settings are named without their values, which may be secrets. */
function choicesNote({
  is_enabled,
  repositories,
  deadline_ms,
  when_broken,
  only_reports,
  settings,
}: z.output<typeof choices>): object {
  const names =
    settings &&
    Object.keys(settings)
      .join(', ')
      .replace(/[^\w, ]/g, '')
      .slice(0, 1000)
  const all = {
    is_enabled,
    repositories: repositories?.join(', '),
    deadline_ms,
    when_broken,
    only_reports,
    settings: names,
  }
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined))
}
