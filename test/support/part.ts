/**
 * A primary or a node as a process of its own, for tests that kill it: `part.js primary|node <settings as JSON>`, told to its
 * parent by a message when it is ready. It ends cleanly with SIGTERM, and when its parent is gone.
 */
import { packageRoot } from '../../deploy/root.js'
import type { NodeSettings, PrimarySettings, RunningPart } from '../../protocol/process/settings.js'

const VERSION = '0.0.0-test'

const [kind = '', settings = '{}'] = process.argv.slice(2)
const running = await (kind === 'primary' ? primary() : node())
const end = async (): Promise<void> => {
  await running.close()
  process.exit(0)
}
process.once('SIGTERM', () => void end())
process.once('disconnect', () => void end())
process.send?.({ url: running.url })

// Imported only where it is needed: half of a start is loading what it runs.
async function primary(): Promise<RunningPart> {
  const { startPrimary } = await import('../../primary/main.js')
  const { workerProcesses } = await import('../../deploy/workers.js')
  const given = JSON.parse(settings) as PrimarySettings & { workerMemory?: number; version?: string }
  const start = workerProcesses({ formats: [], workerMemory: given.workerMemory ?? 1024 ** 3 })
  const startWorker: typeof start = (setup) => {
    const line = start(setup)
    // A failpoint ends the first worker, and not each of its successors.
    delete process.env.CAIRN_FAILPOINT
    return line
  }
  return startPrimary(given, { root: packageRoot(), version: given.version ?? VERSION, startWorker })
}

async function node(): Promise<RunningPart> {
  const { startNode } = await import('../../node/main.js')
  return startNode(JSON.parse(settings) as NodeSettings, { version: VERSION })
}
