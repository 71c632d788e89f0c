/** The process of a worker (primary/jobs/workers/child.ts). Its arguments are the version of its starter, and the files of format modules. */

import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { constants, getPriority } from 'node:os'
import { join } from 'node:path'
import { parentLine, type WorkerSetup } from '../primary/jobs/workers/child.js'
import { setProcessPriority } from '../protocol/process/priority.js'
import { waitingRoom } from '../protocol/runtime/reading/waiting-room.js'
import { loadFormats } from './format-modules/setting.js'
import { programVersion } from './version.js'

const [version, ...formats] = process.argv.slice(2)
if (version !== programVersion()) {
  process.stderr.write(
    `cairn: The program was replaced by version ${programVersion()} while ${version} runs. Restart it\n`,
  )
  process.exit(1)
}
// Ctrl-C and service managers signal all processes at once. The primary first puts its jobs back, and then ends its worker.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined)
const line = parentLine()
// Without its primary, a worker must not write anything more.
void line.ended.then(() => process.kill(process.pid, 'SIGKILL'))
const [setup] = (await once(process, 'message')) as [WorkerSetup]
// At the lowest priority, a busy machine would get no backup.
await setProcessPriority(process.pid, Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL))
// A machine that runs out of memory ends this process first.
await writeFile('/proc/self/oom_score_adj', '1000').catch(() => undefined)
await waitingRoom.useFolder(join(setup.folder, 'reading'))
await loadFormats({ formats })
const { runWorker } = await import('../primary/worker.js')
await runWorker(line, setup)
