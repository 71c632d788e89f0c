/** Clients that send requests at a fixed rate, whatever the server does, and time each from the moment at which it was due. */
import { setTimeout as delay } from 'node:timers/promises'
import { LoadConnection, type LoadRequest } from './connection.js'
import { PackageMaker } from './npm-package.js'

export interface PacedOptions {
  url: string
  headers: Record<string, string>
  perSecond: number
  seconds: number
}

const CONNECTIONS = 32
const TARBALL_BYTES = 20_000

/** Asks for the paths in turn. */
export function pacedReads({ paths, ...options }: PacedOptions & { paths: string[] }): Promise<{ ms: number[] }> {
  return paced(options, (number) => ({ path: paths[number % paths.length] ?? '/', headers: options.headers }))
}

/** Publishes new npm packages, whose names begin with `prefix`. */
export function pacedPublishes(
  options: PacedOptions & { registry: string; prefix: string },
): Promise<{ ms: number[] }> {
  const maker = new PackageMaker(TARBALL_BYTES)
  const headers = { ...options.headers, 'content-type': 'application/json' }
  return paced(options, (number) => {
    const name = `${options.prefix}-${number}`
    return { method: 'PUT', path: `${options.registry}/${name}`, headers, body: maker.publish(name, '1.0.0') }
  })
}

async function paced(
  { url, perSecond, seconds }: PacedOptions,
  requestOf: (number: number) => LoadRequest,
): Promise<{ ms: number[] }> {
  const requests = Array.from({ length: Math.ceil(perSecond * seconds) }, (_, number) => requestOf(number))
  const connections = Array.from({ length: CONNECTIONS }, () => new LoadConnection(url))
  await Promise.all(connections.map((connection) => connection.open()))
  const ms: number[] = []
  const startedAt = performance.now()
  let next = 0
  const client = async (connection: LoadConnection) => {
    for (let request = requests[next]; request; request = requests[next]) {
      const dueAt = startedAt + (next++ * 1000) / perSecond
      const isEarly = dueAt > performance.now()
      if (isEarly) await delay(dueAt - performance.now())
      // A timer that fires late is not the server's fault.
      const sentAt = isEarly ? performance.now() : dueAt
      const { status } = await connection.request(request)
      if (status >= 300) throw new Error(`${request.path} answered ${status}`)
      ms.push(performance.now() - sentAt)
    }
  }
  try {
    await Promise.all(connections.map(client))
  } finally {
    for (const connection of connections) connection.close()
  }
  return { ms }
}
