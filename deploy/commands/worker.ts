/** `cairn worker`: runs a further worker until it is stopped. */
import { hostname } from 'node:os'
import { Command } from 'commander'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { claim } from '../claim.js'
import { EXIT } from '../exit-code.js'
import { loadFormats } from '../format-modules/setting.js'
import { endingSignals } from '../signals.js'
import { settingsFor, type Terminal } from '../terminal.js'
import { programVersion } from '../version.js'
import { addSettings, typedSettings } from './options.js'

export function workerCommand(terminal: Terminal): Command {
  const command = new Command('worker').description('do background work for a primary whose files are in a bucket')
  return addSettings(command, 'worker').action(async (flags: object) => {
    const { values } = await settingsFor('worker', typedSettings({ ...flags }), terminal)
    const { runFurtherWorker } = await import('../../primary/further-worker.js')
    const { data, databaseUrl, logLevel, storageAllow: allow, storageCacheBytes: cacheBytes } = values
    if (databaseUrl === undefined)
      throw new RegistryError('invalid', 'A further worker needs the database of its primary: set CAIRN_DATABASE_URL')
    await loadFormats(values)
    const [{ logger }, { workerProcesses }] = await Promise.all([
      import('../../protocol/process/observe/log.js'),
      import('../workers.js'),
    ])
    const [ending, stop] = [endingSignals(), new AbortController()]
    void ending.first.then(() => stop.abort())
    void ending.second.then(() => process.exit(EXIT.failed))
    const claimed = await claim(data, 'worker')
    await runFurtherWorker({
      name: `on ${hostname()}`,
      version: programVersion(),
      databaseUrl,
      folder: data,
      storage: { allow, cacheBytes },
      startWorker: workerProcesses(values),
      log: logger('worker', logLevel),
      signal: stop.signal,
    }).finally(() => claimed.release())
  })
}
