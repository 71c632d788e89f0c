/** A thread that asks for some URLs again and again. It answers each message with the longest wait since the one before, in milliseconds. */
import { setTimeout as delay } from 'node:timers/promises'
import { parentPort, workerData } from 'node:worker_threads'

const PAUSE_MS = 5

let longestMs = 0
parentPort?.on('message', () => {
  parentPort?.postMessage(longestMs)
  longestMs = 0
})
await Promise.all((workerData as string[]).map(keepAsking))

async function keepAsking(url: string): Promise<void> {
  for (;;) {
    const startMs = performance.now()
    const reply = await fetch(url)
    await reply.arrayBuffer()
    if (!reply.ok) throw new Error(`${url} answered ${reply.status}`)
    longestMs = Math.max(longestMs, performance.now() - startMs)
    await delay(PAUSE_MS)
  }
}
