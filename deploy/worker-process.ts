/** The process of a worker (primary/jobs/workers/child.ts). Its arguments are the files of format modules. */
import { once } from 'node:events'
import { readdir, writeFile } from 'node:fs/promises'
import { constants, getPriority, setPriority } from 'node:os'
import { join } from 'node:path'
import { parentLine, type WorkerSetup } from '../primary/jobs/workers/child.js'
import { waitingRoom } from '../protocol/runtime/reading/waiting-room.js'
import { loadFormats } from './format-modules/setting.js'

// Ctrl-C and service managers signal all processes at once. The primary first puts its jobs back, and then ends its worker.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined)
const line = parentLine()
// Without its primary, a worker must not write anything more.
void line.ended.then(() => process.kill(process.pid, 'SIGKILL'))
const [setup] = (await once(process, 'message')) as [WorkerSetup]
await yieldToPrimary()
await waitingRoom.useFolder(join(setup.folder, 'reading'))
await loadFormats({ formats: process.argv.slice(2) })
const { runWorker } = await import('../primary/worker.js')
await runWorker(line, setup)

/** At the lowest priority, a busy machine would get no backup. Linux keeps a priority for each thread, and new ones inherit it. */
async function yieldToPrimary(): Promise<void> {
  const priority = Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL)
  for (const thread of await readdir('/proc/self/task').catch(() => [process.pid]))
    setPriority(Number(thread), priority)
  // A machine that runs out of memory ends this process first.
  await writeFile('/proc/self/oom_score_adj', '1000').catch(() => undefined)
}
