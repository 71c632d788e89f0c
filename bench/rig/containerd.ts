/** A containerd with a store of its own, which asks only the mirror that it is given. Requires root. */
import { execFile } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { start } from './child.js'
import type { Rig } from './rig.js'
import { absent } from './served.js'
import { until } from './until.js'

export interface Containerd {
  /** Pulls and unpacks an image by its full name. `servers`: the mirrors in order, and last what stands in for the registry itself. */
  pull(image: string, servers: readonly string[]): Promise<void>
}

const run = promisify(execFile)
const DEADLINE_MS = 170_000

/** Returns undefined if containerd is not installed, or this is not root. */
export async function startContainerd(rig: Rig): Promise<Containerd | undefined> {
  if (process.getuid?.() !== 0) return undefined
  const dir = await rig.directory()
  const socket = join(dir, 'socket')
  await writeFile(join(dir, 'config.toml'), configuration(dir, socket))
  const daemon = await start(rig, 'containerd', ['--config', join(dir, 'config.toml')]).catch(absent)
  if (!daemon) return undefined
  const ctr = (...args: string[]) =>
    run('ctr', ['--address', socket, ...args], { timeout: DEADLINE_MS, maxBuffer: 2 ** 28 })
  const answers = () => ctr('version').then(Boolean, () => false)
  await until(answers, { what: 'containerd answering', deadlineMs: DEADLINE_MS })
  return {
    pull: async (image, servers) => {
      const folder = join(dir, 'hosts', image.slice(0, image.indexOf('/')))
      const mirrors = servers.slice(0, -1).map((url) => `[host."${url}"]\ncapabilities = ["pull", "resolve"]\n`)
      await mkdir(folder, { recursive: true })
      // containerd 1.6 ignores a file without a table of hosts, and asks the registry itself.
      await writeFile(join(folder, 'hosts.toml'), `server = "${servers.at(-1)}"\n[host]\n${mirrors.join('')}`)
      await ctr('images', 'pull', '--snapshotter', 'native', '--hosts-dir', join(dir, 'hosts'), image)
    },
  }
}

function configuration(dir: string, socket: string): string {
  return `version = 2
root = "${dir}/root"
state = "${dir}/state"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
[grpc]
address = "${socket}"
`
}
