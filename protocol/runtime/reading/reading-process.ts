/** The process of a lane (lane.ts): runs the reader that an order names, and sends its result. Its argument is the lane's deadline. */
import { readFile } from 'node:fs/promises'
import { createContext, Script } from 'node:vm'
import { RegistryError } from '../errors.js'
import type { ReadingMessage, ReadingOrder } from './lane.js'
import type { DocumentReader } from './reader.js'

const SLICE_ITEMS = 1000
/** The lane kills this process at its deadline. The timeout here ends a reader whose registry was itself killed. */
const timeout = 2 * Number(process.argv[2])
const script = new Script('run()')
const context = createContext()

// A terminal or systemd signals all processes of the registry, which still finishes the requests that are under way.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => undefined)
process.on('disconnect', () => process.exit())
process.on('message', (order: ReadingOrder) => void answer(order))

async function answer(order: ReadingOrder): Promise<void> {
  try {
    for (const message of messagesOf(await read(order))) await send(message)
  } catch (error) {
    await send(failureOf(error))
  }
}

async function read({ module, what, content, options }: ReadingOrder): Promise<unknown> {
  const exported: Partial<DocumentReader<unknown, unknown>>[] = Object.values(await import(module))
  const definition = exported.find((one) => one.definition?.what === what)?.definition
  if (!definition) throw new Error(`${module} exports no reader for "${what}"`)
  const bytes =
    typeof content === 'string'
      ? await readFile(content)
      : Buffer.from(content.buffer, content.byteOffset, content.byteLength)
  context.run = () => definition.read(bytes, options)
  try {
    return script.runInContext(context, { timeout })
  } finally {
    context.run = undefined
  }
}

function* messagesOf(result: unknown): Generator<ReadingMessage, void, undefined> {
  const fields = typeof result === 'object' && result !== null && !ArrayBuffer.isView(result) ? result : {}
  const places: [string | undefined, unknown][] = Array.isArray(result) ? [[undefined, result]] : Object.entries(fields)
  const rests = places.map(([field, list]) => ({ field, rest: Array.isArray(list) ? list.slice(SLICE_ITEMS) : [] }))
  const cut = (list: unknown): unknown => (Array.isArray(list) ? list.slice(0, SLICE_ITEMS) : list)
  const long = rests.filter(({ rest }) => rest.length > 0)
  const isWhole = long.length === 0 || Array.isArray(result)
  yield {
    type: 'result',
    result: isWhole ? cut(result) : Object.fromEntries(places.map(([field, value]) => [field, cut(value)])),
  }
  for (const { field, rest } of long)
    for (let at = 0; at < rest.length; at += SLICE_ITEMS)
      yield { type: 'slice', field, items: rest.slice(at, at + SLICE_ITEMS) }
  yield { type: 'end' }
}

function failureOf(error: unknown): ReadingMessage {
  if (!(error instanceof RegistryError))
    return { type: 'failure', stack: (error instanceof Error && error.stack) || String(error) }
  return { type: 'refusal', kind: error.kind, message: error.message, details: { code: error.code } }
}

function send(message: ReadingMessage): Promise<void> {
  return new Promise((resolve) => process.send?.(message, undefined, undefined, () => resolve()))
}
