/** Starts a server and waits until it answers. If the process ends before that, throws its last output. */
import { type RigProcess, start } from './child.js'
import type { Rig } from './rig.js'
import { answers, until } from './until.js'

export interface Served {
  command: string
  args: readonly string[]
  env?: NodeJS.ProcessEnv
  /** URL that answers 200 when the server is ready. */
  ready: string
  deadlineMs: number
}

export async function serve(rig: Rig, { command, args, env, ready, deadlineMs }: Served): Promise<RigProcess> {
  const child = await start(rig, command, args, env ? { env } : {})
  await untilReady(child, [ready], deadlineMs)
  return child
}

/** Throws the process's last output if it ends before all URLs answer 200. */
export async function untilReady(
  child: RigProcess,
  urls: readonly string[],
  deadlineMs: number,
  everyMs = 25,
): Promise<void> {
  let ended: number | string | undefined
  child.ended.then((code) => {
    ended = code
  })
  const alive = () => {
    if (ended !== undefined) throw new Error(`process ${child.pid} ended (${ended}): ${child.lastWords()}`)
  }
  for (const url of urls) await until(() => answers(url), { what: `${url} answering`, deadlineMs, everyMs, alive })
}

/** Error handler for programs that may not be installed: returns undefined instead of the error. */
export function absent(error: unknown): undefined {
  if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined
  throw error
}
