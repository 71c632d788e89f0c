/** Plugins in configuration files. A file that has the code itself agrees to it, and needs no digest. */

import { type EmergencyMeasure, stricterSetting, switchedTo } from '../../../protocol/rest/resources/measure.js'
import {
  type ConfigurationSection,
  NOT_REHEARSED,
  replacingSettings,
  STAND_IN,
} from '../../../protocol/rest/resources/section.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { OpenPlugins } from './open.js'
import { DEFAULT_CHOICES, type InstalledPlugin } from './plugin.js'
import { Plugins } from './plugins.js'

export async function rehearse(parts: {
  plugins: OpenPlugins
  metadata: Metadata
  nowMs: () => number
  isConfined?: boolean
}): Promise<object> {
  const { plugins, metadata, nowMs, isConfined } = parts
  const nothing = async () => undefined
  const all = async () => plugins.installed.list().map((one) => (isConfined ? withoutSecrets(one) : one))
  const table = { all, save: nothing, remove: nothing }
  const installed = new Plugins({
    table,
    runtime: { put: nothing, close: nothing },
    judgeAgain: nothing,
    metadata,
    nowMs,
  })
  await installed.start()
  const obtain: OpenPlugins['obtain'] = async (request) => {
    if (!isConfined || request.url === undefined) return plugins.obtain(request)
    throw new RegistryError('unavailable', 'The plugin is not fetched', { code: NOT_REHEARSED })
  }
  return { plugins: { ...plugins, installed, obtain } }
}

/** New code can give a secret another type, and is checked against the stored addresses. Either could confirm a guess. */
function withoutSecrets(plugin: InstalledPlugin): InstalledPlugin {
  const isAddress = (name: string) => plugin.manifest.settings[name]?.type === 'url'
  const settings = Object.entries(plugin.settings).map(([name, value]) => [name, isAddress(name) ? STAND_IN : value])
  const secrets = Object.keys(plugin.secrets).map((name) => [name, STAND_IN])
  return { ...plugin, settings: Object.fromEntries(settings), secrets: Object.fromEntries(secrets) }
}

/** A plugin is enabled to stop an attack, and disabled when it misbehaves. A new one is disabled too, so a file's first run may enable it. */
const switchedByHand: EmergencyMeasure = (field, values, resource) =>
  (values.applied ? stricterSetting((stored, wanted) => stored !== wanted) : switchedTo(true))(field, values, resource)

export function sections({ plugins: { installed } }: { plugins: OpenPlugins }): ConfigurationSection[] {
  const { repositories, deadlineMs, whenBroken } = DEFAULT_CHOICES
  return [
    {
      name: 'plugins',
      noun: 'plugin',
      key: ['name'],
      read: async (get) =>
        (await get('plugins.list')).map((shown) => {
          const { source, settings, secrets, manifest } = installed.get(String(shown.name))
          return { ...shown, source, settings: { ...settings, ...secrets }, declared: manifest.settings }
        }),
      create: 'plugins.install',
      update: 'plugins.configure',
      remove: 'plugins.delete',
      covers: ['plugins.update'],
      fields: { settings: { standIn: STAND_IN } },
      normalize: (wanted) =>
        typeof wanted.source === 'string' ? { sha256: sha256(wanted.source), ...wanted } : wanted,
      defaults: () => ({ repositories, deadline_ms: deadlineMs, when_broken: whenBroken }),
      // The digest alone says whether a URL has other code.
      amend: (
        { source: edited, url: _, signed_by: __, ...changed },
        { source, url, signed_by, sha256: digest, settings },
        stored,
        isGiven,
      ) => ({
        ...changed,
        ...(changed.sha256 || edited ? { source, url, signed_by, sha256: digest } : {}),
        // New code may name other hosts, and then needs its secrets again.
        ...((changed.sha256 || edited) && isGiven('settings') ? { settings } : {}),
        ...('settings' in changed && { settings: replacingSettings(changed.settings, stored.settings) }),
      }),
      measures: { is_enabled: switchedByHand, only_reports: switchedTo(false) },
      calls: (body, stored) => (stored && body.sha256 ? [{ operation: 'plugins.update', body }] : undefined),
      secrets: ({ declared }) => settingsOfType('secret', declared),
      sensitive: ({ declared }) => settingsOfType('url', declared),
      exported: ({ sha256: _, ...plugin }) => plugin,
      fault: (wanted) => {
        const misnamed = wanted.find(({ name }) => !installed.find(String(name)))
        return misnamed && `The code of the plugin ${misnamed.name} gives it another name`
      },
      page: '/admin/plugins/{name}',
    },
  ]
}

function settingsOfType(wanted: string, declared: unknown): string[] {
  const all = Object.entries<{ type: string }>(Object(declared))
  return all.filter(([, { type }]) => type === wanted).map(([name]) => `settings.${name}`)
}
