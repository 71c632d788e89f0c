/**
 * Describes the permissions that a plugin asks for, in the words that an administrator agrees to. Each item stands alone, so that an update
 * can show the new ones.
 */
import type { PluginFunction, PluginManifest, PluginRight } from './manifest.js'

const FUNCTIONS: Readonly<Record<Exclude<PluginFunction, 'onEvent'>, string>> = {
  validate: 'See new versions before anybody can download them, and refuse or quarantine them',
  onDownloads: 'See how often each file is downloaded',
  facts: "See the versions that people look at, and add facts to a package's page",
}

const RIGHTS: Readonly<Record<PluginRight, string>> = {
  'read-files': 'Read the files of the versions that it sees',
  store: 'Keep data in a store of its own',
  release: 'Approve quarantined versions, whatever they are quarantined for',
}

const KIND_OF = {
  validate: 'validator',
  onEvent: 'integration',
  onDownloads: 'integration',
  facts: 'page',
} as const satisfies Record<PluginFunction, string>

export function kindsOf({ functions }: PluginManifest): (typeof KIND_OF)[PluginFunction][] {
  return [...new Set(functions.map((name) => KIND_OF[name]))]
}

export function wantsOf({ functions, events, may, hosts, settings }: PluginManifest): string[] {
  const ofType = (wanted: string) => Object.keys(settings).filter((name) => settings[name]?.type === wanted)
  return [
    ...functions.flatMap((name) => (name === 'onEvent' ? [] : [FUNCTIONS[name]])),
    ...events.map((type) => `See the events ${type}`),
    ...may.map((right) => RIGHTS[right]),
    ...hosts.map((host) => `Send requests to ${host}`),
    ...ofType('url').map((name) => `Send requests to the server in its setting "${name}"`),
    ...ofType('secret').map((name) => `Use the secret in its setting "${name}"`),
  ]
}
