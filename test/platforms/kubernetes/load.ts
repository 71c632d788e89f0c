/**
 * A little over 20 requests a second of real clients, at the Services of primaries and nodes: curl downloads and uploads files, crane pulls
 * and pushes images, and npm installs a package. Each repeats only what it repeats by itself. For curl that is a reply such as 503, but no
 * connection that is refused or breaks.
 */
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { built, type Client, program, run } from '../../clients/client.js'
import { writeLayout } from '../../support/oci-layout.js'
import { tgz } from '../../support/tar-writer.js'

export interface LoadTarget {
  /** Hosts with their ports. */
  hosts: string[]
  /** A folder with crane's credentials. */
  home: string
  authorization: string
}

export interface LoadReport {
  /** The output of each client that failed. */
  failures: string[]
  /** Paths of the uploads that were acknowledged. Each file holds its own path. */
  uploaded: string[]
  summary: string
}

export const FILE = '/repository/files/release.txt'
export const IMAGE = 'images/app:1'
export const PACKAGE = 'left-pad'
export const CRANE = built('crane')
const CURL = program('curl')
const NPM = program('npm')
const CURL_OPTIONS = ['--fail', '--no-progress-meter', '--retry', '5']

let uploads = 0

/** Runs the clients for as long as `during` takes. It can see which uploads were acknowledged so far. */
export async function underLoad(
  { hosts, home, authorization }: LoadTarget,
  during: (uploaded: readonly string[]) => Promise<void>,
): Promise<LoadReport> {
  const [failures, uploaded] = [[], []] as [string[], string[]]
  const runs = new Map<string, number>()
  let repeats = 0
  let isRunning = true

  const succeeds = async (client: Client, args: string[], cwd = home) => {
    const { code, output } = await run(client, args, { cwd, home })
    runs.set(client.name, (runs.get(client.name) ?? 0) + 1)
    repeats += output.split('Will retry').length - 1
    if (code !== 0) failures.push(`${new Date().toISOString()} ${client.name} ${args.at(-1)}: ${output}`)
    return code === 0
  }
  const upload = async (host: string) => {
    const path = `/repository/files/upload-${uploads++}`
    const put = ['--request', 'PUT', '--header', `authorization: ${authorization}`, '--data-binary', path]
    if (await succeeds(CURL, [...CURL_OPTIONS, ...put, `http://${host}${path}`])) uploaded.push(path)
  }
  const push = async (host: string) => {
    const layout = await mkdtemp(join(home, 'image-'))
    await writeLayout(layout, tgz([{ name: 'random', content: randomBytes(100_000) }]))
    await succeeds(CRANE, ['push', '--insecure', layout, `${host}/images/pushed:${uploads++}`])
    await rm(layout, { recursive: true })
  }
  const install = async (host: string) => {
    const project = await mkdtemp(join(home, 'project-'))
    await writeFile(join(project, 'package.json'), '{}')
    const options = [
      '--no-audit',
      '--no-fund',
      `--cache=${project}/cache`,
      `--registry=http://${host}/repository/packages/`,
    ]
    await succeeds(NPM, ['install', ...options, PACKAGE], project)
    await rm(project, { recursive: true })
  }
  /** A client that is slower than its pace is not started twice, so a busy machine gets less load. */
  const every = async (paceMs: number, task: () => Promise<unknown>) => {
    while (isRunning) await Promise.all([task(), delay(paceMs)])
  }

  const startedMs = performance.now()
  const clients = hosts.flatMap((host) => [
    every(200, () => succeeds(CURL, [...CURL_OPTIONS, `http://${host}${FILE}`])),
    every(1000, () => upload(host)),
    every(1000, () => succeeds(CRANE, ['validate', '--insecure', '--remote', `${host}/${IMAGE}`])),
    every(1000, () => push(host)),
    every(6000, () => install(host)),
  ])
  try {
    await during(uploaded)
  } finally {
    isRunning = false
    await Promise.all(clients)
  }
  const counts = [...runs].map(([name, count]) => `${count} of ${name}`).join(', ')
  const seconds = Math.round((performance.now() - startedMs) / 1000)
  return {
    failures,
    uploaded,
    summary: `Runs in ${seconds} s: ${counts}; ${failures.length} failed; curl repeated ${repeats}`,
  }
}
