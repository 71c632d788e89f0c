/** Connects plugins to the registry: to the network, the database, the log and the stored versions. Loaded when a plugin first needs it. */

import { archiveReader } from '../../../formats/contents.js'
import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import { Egress } from '../../network/egress.js'
import type { Admission } from '../../packages/admission/admission.js'
import type { UpstreamClientOptions } from '../../packages/upstream/client.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { type CodeRequest, obtainCode } from './code.js'
import { EnabledPlugin } from './enabled-plugin.js'
import { guardedTransport } from './fetch.js'
import type { HostParts } from './host.js'
import type { InstalledPlugin, PluginCode } from './plugin.js'
import type { PluginLog } from './plugin-log.js'
import type { PluginTable } from './plugin-table.js'
import { storeOf } from './store.js'
import { approveQuarantined, versionFinder } from './stored-version.js'

export interface SurroundingsParts {
  storage: PrimaryStorage
  admission: Admission
  registry: Registry
  /** How the hosts of plugins are reached. */
  outside: UpstreamClientOptions
  log: Logger
}

export interface Surroundings {
  obtain(request: CodeRequest): Promise<PluginCode>
  hostOf(plugin: string): HostParts
  enable(plugin: InstalledPlugin): EnabledPlugin
  close(): Promise<void>
}

const CONNECT_MS = 10_000
/** More than all runs of all plugins, so that none waits for another's connection to the same server. */
const CONNECTIONS = 256

export function surroundings(parts: SurroundingsParts, table: PluginTable, lines: PluginLog): Surroundings {
  const { storage, admission, registry, outside, log } = parts
  const { pool, state: metadata, blobs, sealingKey, logReader } = storage
  const egress = new Egress({ ...outside, connectMs: outside.connectMs ?? CONNECT_MS, connections: CONNECTIONS })
  const send = guardedTransport(egress)
  const stored = { metadata, blobs, admission, contents: archiveReader() }
  const hostOf = (name: string): HostParts => ({
    send,
    store: storeOf(name, pool, sealingKey),
    release: (version) => approveQuarantined(stored, name, version),
  })
  const enable = (plugin: InstalledPlugin) => {
    const { name } = plugin
    const add = (text: string, isFailure: boolean) => lines.add(name, { at: new Date().toISOString(), isFailure, text })
    return new EnabledPlugin(plugin, {
      ...hostOf(name),
      table,
      logReader,
      metadata,
      findVersion: versionFinder(stored),
      membersOf: (repository) => registry.members(repository).map(({ record }) => record),
      print: (line) => add(line, false),
      onFailure: (sentence, isNew) => {
        add(sentence, true)
        if (isNew) log.warn({ plugin: name, reason: sentence }, 'a plugin fails')
      },
      onError: (error) => log.warn({ plugin: name, ...errorFields(error) }, 'a plugin was not called'),
      nowMs: Date.now,
    })
  }
  return { obtain: (request) => obtainCode(request, send), hostOf, enable, close: () => egress.close() }
}
