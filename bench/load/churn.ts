/**
 * Generates the constant change of a busy registry, in rounds: publishes packages and files, reads them at the nodes and removes them;
 * creates, uses and revokes tokens; and disconnects clients in the middle of a download.
 */
import { randomBytes } from 'node:crypto'
import { until } from '../rig/until.js'
import { LoadConnection } from './connection.js'
import { PackageMaker } from './npm-package.js'

export interface ChurnOptions {
  primary: string
  /** The first node gets the clients that disconnect. */
  nodes: string[]
  /** Credentials of an administrator. */
  authorization: string
  /** Repository keys. The last repository is private and contains the file. */
  npm: string
  generic: string
  closed: string
  file: string
  roundMs: number
  forMs: number
}

export interface ChurnReport {
  rounds: number
  /** Errors of rounds that were abandoned. */
  failures: string[]
}

const TARBALL_BYTES = 20_000
/** Large enough for peers to send it in pieces. */
const FILE_BYTES = 2_000_000
/** Number of rounds after which a publish is removed. */
const KEPT = 20
/** The publishes are new versions of this many packages. */
const NAMES = 50
const DEADLINE_MS = 20_000

export async function churn(options: ChurnOptions): Promise<ChurnReport> {
  const maker = new PackageMaker(TARBALL_BYTES)
  const report: ChurnReport = { rounds: 0, failures: [] }
  const endsAt = performance.now() + options.forMs
  for (; performance.now() < endsAt; report.rounds++) {
    const beganAt = performance.now()
    await round(options, report.rounds, maker).catch((error: Error) => report.failures.push(error.message))
    await new Promise((resolve) => setTimeout(resolve, beganAt + options.roundMs - performance.now()))
  }
  return report
}

async function round(options: ChurnOptions, number: number, maker: PackageMaker): Promise<void> {
  const { nodes, authorization, npm, generic, closed, file } = options
  const call = (method: string, path: string, body?: Buffer) => asked(options, method, path, body)
  const readable = async (repository: string, path: string, as = authorization, allowed = true) => {
    const request = { path: `/repository/${repository}/${path}`, headers: { authorization: as } }
    const read = (node: string) =>
      until(async () => ((await using(node, (one) => one.request(request))).status === 200) === allowed, {
        what: `${request.path} being ${allowed ? 'served' : 'refused'}`,
        deadlineMs: DEADLINE_MS,
      })
    await Promise.all(nodes.map(read))
  }
  const name = (of: number) => `churn-${of % NAMES}`
  const version = (of: number) => `1.${of}.0`
  const tarball = (of: number) => `${name(of)}/-/${name(of)}-${version(of)}.tgz`
  const blob = (of: number) => `${name(of)}/${of}`
  await call('PUT', `/repository/${npm}/${name(number)}`, maker.publish(name(number), version(number)))
  await call('PUT', `/repository/${generic}/${blob(number)}`, randomBytes(FILE_BYTES))
  await readable(npm, tarball(number))
  await readable(npm, name(number))
  await hangUp(nodes[0] ?? '', `/repository/${generic}/${blob(number)}`)
  await readable(generic, blob(number))
  const { id, value } = await call('POST', '/api/v1/auth/tokens', Buffer.from(JSON.stringify({ name: name(number) })))
  await readable(closed, file, `Bearer ${value}`)
  await call('DELETE', `/api/v1/auth/tokens/${id}`)
  await readable(closed, file, `Bearer ${value}`, false)
  if (number < KEPT) return
  await call('DELETE', `/api/v1/repositories/${npm}/artifacts/${tarball(number - KEPT)}`)
  await call('DELETE', `/api/v1/repositories/${generic}/artifacts/${blob(number - KEPT)}`)
}

async function asked(
  { primary, authorization }: ChurnOptions,
  method: string,
  path: string,
  body?: Buffer,
): Promise<Record<string, string>> {
  const headers = { authorization, 'content-type': 'application/json' }
  const ask = { method, path, headers, keep: true, ...(body ? { body } : {}) }
  const answer = await using(primary, (connection) => connection.request(ask))
  if (answer.status >= 300) throw new Error(`${method} ${path} answered ${answer.status}: ${answer.body}`)
  return answer.body.length > 0 ? (JSON.parse(answer.body.toString('utf8')) as Record<string, string>) : {}
}

async function using<T>(url: string, use: (connection: LoadConnection) => Promise<T>): Promise<T> {
  const connection = new LoadConnection(url)
  try {
    return await use(connection)
  } finally {
    connection.close()
  }
}

/** Disconnects once a part of the body has arrived. */
async function hangUp(url: string, path: string): Promise<void> {
  const connection: LoadConnection = new LoadConnection(url, { onBytes: () => connection.close() })
  await connection.request({ path }).catch(() => undefined)
  connection.close()
}
