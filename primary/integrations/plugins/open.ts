/** Assembles the plugin feature of a primary. Without plugins, this costs one query, and the code that runs them is not loaded. */

import { errorFields } from '../../../protocol/process/observe/log.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { Downloads } from '../../packages/repositories/downloads.js'
import type { CodeRequest } from './code.js'
import { judgingAgain } from './judging-again.js'
import type { PluginCode } from './plugin.js'
import { PluginLog } from './plugin-log.js'
import { PluginTable } from './plugin-table.js'
import { Plugins } from './plugins.js'
import { PluginRuntime } from './runtime.js'
import type { Surroundings, SurroundingsParts } from './surroundings.js'
import { trialJob } from './trial.js'

export interface OpenPluginsParts extends SurroundingsParts {
  downloads: Downloads
  jobs: Pick<Jobs, 'define' | 'add'>
  life: Lifetime
}

export interface OpenPlugins {
  installed: Plugins
  runtime: PluginRuntime
  log: PluginLog
  obtain: (request: CodeRequest) => Promise<PluginCode>
}

export async function openPlugins(parts: OpenPluginsParts): Promise<OpenPlugins> {
  const { storage, admission, downloads, jobs, life } = parts
  const { pool, state: metadata } = storage
  const table = new PluginTable(pool, storage.sealingKey)
  const log = new PluginLog(pool, (error) => parts.log.warn(errorFields(error), 'what plugins printed was not stored'))
  let loaded: Promise<Surroundings> | undefined
  const load = () => {
    loaded ??= import('./surroundings.js').then(({ surroundings }) => surroundings(parts, table, log))
    return loaded
  }
  const runtime = new PluginRuntime({
    enable: async (plugin) => (await load()).enable(plugin),
    setValidators: (validators) => admission.setValidators(validators),
  })
  const judgeAgain = judgingAgain({ pool, metadata, admission, jobs })
  const installed = new Plugins({ table, runtime, metadata, judgeAgain, nowMs: Date.now })
  downloads.onWritten((counts) => runtime.count(counts))
  life.onClose(async () => {
    await installed.close()
    await log.flush()
    await (await loaded)?.close()
  })
  await installed.start()
  jobs.define(
    trialJob({
      plugins: installed,
      metadata,
      downloads,
      storedCandidates: (repository) => admission.storedCandidates(repository),
      hostOf: async (plugin) => (await load()).hostOf(plugin),
    }),
  )
  return { installed, runtime, log, obtain: async (request) => (await load()).obtain(request) }
}
