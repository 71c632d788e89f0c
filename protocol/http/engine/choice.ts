/** Chooses the HTTP engine for a port, and gives the reason for the log and /health. */
import { RegistryError } from '../../runtime/errors.js'
import type { Engine } from '../engine.js'
import { nodeEngine } from './node.js'
import { uwsEngine } from './uws.js'

/** `auto`: the port's preferred engine, if it is available. */
export type EngineSetting = 'auto' | Engine['name']

export interface ChosenEngine {
  engine: Engine
  reason: string
}

/** The engine that `auto` selects for a port, and why. */
export interface Preference {
  name: Engine['name']
  reason: string
}

const SET = 'set by CAIRN_HTTP_ENGINE'

/** Throws `unavailable` when the setting names an engine that cannot run here. */
export async function chooseEngine(setting: EngineSetting, preferred: Preference): Promise<ChosenEngine> {
  const { name, reason } = setting === 'auto' ? preferred : { name: setting, reason: SET }
  if (name === 'node') return { engine: nodeEngine, reason }
  try {
    return { engine: await uwsEngine(), reason }
  } catch (cause) {
    const failure = `uWebSockets.js does not run here: ${why(cause)}`
    if (setting === 'auto') return { engine: nodeEngine, reason: failure }
    throw new RegistryError('unavailable', `CAIRN_HTTP_ENGINE is uws, but ${failure}`, { cause, code: 'no_engine' })
  }
}

/** The loader's error message, such as "libc.so.6: version `GLIBC_2.38' not found", reduced to its cause. */
function why(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : undefined
  if (code === 'ERR_MODULE_NOT_FOUND') return 'the package is not installed'
  const message = error instanceof Error ? error.message : String(error)
  const glibc = /GLIBC_[\d.]+/.exec(message)?.[0]
  if (glibc) return `its binary for Node ${process.versions.node} needs ${glibc.replace('_', ' ')}`
  return `it has no binary for Node ${process.versions.node} on this system`
}
