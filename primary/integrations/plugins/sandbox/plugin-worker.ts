/**
 * The thread of a plugin: QuickJS, compiled to WebAssembly, with no files, network, environment or timers. Limits are counted here, so that
 * a flood never reaches the main thread. A run that exceeds one ends the thread, which the plugin cannot catch.
 */
import { getPriority, setPriority } from 'node:os'
import { parentPort } from 'node:worker_threads'
import { newQuickJSWASMModuleFromVariant, newVariant, type QuickJSHandle } from 'quickjs-emscripten-core'
import { GUEST } from './guest.js'
import { HOST_CALLS, LOG_LINES, MEMORY_BYTES, OUTPUT_CHARACTERS, STACK_BYTES } from './limits.js'
import type { ThreadOrder, ThreadReport } from './thread.js'

interface EngineMemory {
  readonly buffer: ArrayBuffer
  grow(pages: number): number
}

/** Node's types leave WebAssembly out. */
declare const WebAssembly: { Memory: new (pages: { initial: number; maximum: number }) => EngineMemory }

const PAGE_BYTES = 65_536
/** The engine was built for at least this much. */
const INITIAL_BYTES = 16 * 1024 * 1024
const MIB = 1024 * 1024
/** The engine ticks once in 10,000 calls and loop iterations. */
const BUSY_TICKS = 200
const BUSY_PRIORITY = Math.min(19, getPriority() + 10)

const report = (message: ThreadReport) => parentPort?.postMessage(message)
const newRun = () => ({
  ticks: 0,
  characters: 0,
  lines: 0,
  calls: 0,
  unanswered: 0,
  end: undefined as ThreadReport | undefined,
})
let run = newRun()

const { default: variant } = await import('@jitl/quickjs-singlefile-mjs-release-sync')
const memory = limitedMemory()
const engine = await newQuickJSWASMModuleFromVariant(newVariant(variant, { wasmMemory: memory }))
const context = engine.newRuntime({ maxStackSizeBytes: STACK_BYTES }).newContext()
const makeGuest = context.evalCode(GUEST, 'host.js').unwrap()
const guest = context.callFunction(makeGuest, context.undefined, context.newFunction('send', send)).unwrap()

context.runtime.setInterruptHandler(yieldWhenBusy)
parentPort?.on('message', obey)
report({ kind: 'ready', text: '' })

function obey({ kind, text }: ThreadOrder): void {
  if (kind === 'answer') run.unanswered--
  else run = newRun()
  if (kind === 'load') {
    const module = context.evalCode(text, 'plugin.js', { type: 'module' })
    enter(module.error ? 'fail' : 'load', module.error ?? module.value)
  } else enter(kind, context.newString(text))
  while (context.runtime.hasPendingJob()) context.runtime.executePendingJobs().dispose()
  // A run ends only when none of its calls are pending, so no code of a plugin runs without a deadline.
  if (run.end && run.unanswered === 0) report({ ...run.end, isWorn: memory.buffer.byteLength > MEMORY_BYTES / 2 })
}

function enter(method: string, argument: QuickJSHandle): void {
  context.callMethod(guest, method, [argument]).dispose()
  argument.dispose()
}

function send(kindHandle: QuickJSHandle, textHandle: QuickJSHandle): void {
  const kind = context.getString(kindHandle)
  if (context.typeof(textHandle) !== 'string') stop('It damaged the functions of the host')
  run.characters += context.getProp(textHandle, 'length').consume((length) => context.getNumber(length))
  if (run.characters > OUTPUT_CHARACTERS) stop(`It produced more than ${OUTPUT_CHARACTERS / MIB} MiB of output`)
  const text = context.getString(textHandle)
  if (kind === 'log') {
    if (++run.lines > LOG_LINES) stop(`It printed more than ${LOG_LINES} lines`)
    report({ kind, text })
  } else if (kind === 'ask') {
    if (++run.calls > HOST_CALLS) stop(`It called the host more than ${HOST_CALLS} times`)
    run.unanswered++
    report({ kind, text })
  } else run.end = { kind: kind === 'value' ? kind : 'error', text }
}

/**
 * Lowers this thread's priority after its first long computation, so that requests get the processor first. Only Linux has a priority for
 * each thread.
 */
function yieldWhenBusy(): boolean {
  if (++run.ticks === BUSY_TICKS && process.platform === 'linux') setPriority(BUSY_PRIORITY)
  return false
}

function limitedMemory(): EngineMemory {
  const made = new WebAssembly.Memory({ initial: INITIAL_BYTES / PAGE_BYTES, maximum: MEMORY_BYTES / PAGE_BYTES })
  const grow = made.grow.bind(made)
  made.grow = (pages) => {
    try {
      return grow(pages)
    } catch {
      return stop(`It needed more memory than its ${MEMORY_BYTES / MIB} MiB`)
    }
  }
  return made
}

function stop(text: string): never {
  report({ kind: 'stopped', text })
  // In a worker, this ends only the thread.
  process.exit()
}
