/** Starts servers for tests: on a free port of the loopback interface, closed when the test ends. */
import type { TestContext } from 'node:test'
import type { HttpHandler } from '../../../protocol/http/dispatcher.js'
import { type Listening, type ServeOptions, serve } from '../../../protocol/http/engine/server.js'
import { engineOf } from './engines.js'

export async function serving(
  t: TestContext,
  handle: HttpHandler,
  options: Partial<ServeOptions> = {},
): Promise<Listening> {
  const engine = options.engine ?? engineOf(t)
  const common = { host: '127.0.0.1', port: 0, publicUrls: [], trustedProxies: [] }
  const listening = await serve({ ...common, ...options, engine }, handle)
  t.after(() => listening.close({ graceMs: 0 }))
  return listening
}

export interface Gate<T> {
  readonly opened: Promise<T>
  open(value: T): void
}

/** An event that happens once and that others can wait for. */
export function gate<T = undefined>(): Gate<T> {
  let open: (value: T) => void = () => undefined
  const opened = new Promise<T>((resolve) => {
    open = resolve
  })
  return { opened, open }
}
