/**
 * The registries that the package clients of this machine are set to use. `cairn up` passes their packages on, so that public packages work
 * on the first day. The clients themselves say the address: Cairn has none.
 */

import { execFile } from 'node:child_process'
import { lookup } from 'node:dns/promises'
import { formats } from '../../formats/index.js'
import { guard } from '../../primary/network/guard.js'
import type { UpstreamQuestion } from '../../protocol/format/upstream.js'

export interface MachineUpstream {
  format: string
  url: string
}

interface Question extends UpstreamQuestion {
  format: string
}

const PATIENCE_MS = 20_000

/** Clients that are not installed, do not answer or need credentials for their registry are left out. */
export async function machineUpstreams(
  environment: NodeJS.ProcessEnv,
  folder: string,
  questions: readonly Question[] = formats.flatMap(({ name, upstream }) =>
    upstream?.askClient ? [{ format: name, ...upstream.askClient }] : [],
  ),
): Promise<MachineUpstream[]> {
  const found = await Promise.all(
    questions.map(async ({ format, command, args, address }) => {
      const url = address.exec(await output(command, args, environment, folder))?.[1]
      const isPlain = url !== undefined && URL.canParse(url) && new URL(url).username === ''
      return isPlain ? [{ format, url }] : []
    }),
  )
  return found.flat()
}

/** Addresses of these upstreams that the guard would refuse, such as those of a company's own registry. */
export async function privateAddresses(upstreams: readonly MachineUpstream[]): Promise<string[]> {
  const isPublic = guard([])
  const hosts = [...new Set(upstreams.map(({ url }) => new URL(url).hostname))]
  const found = await Promise.all(hosts.map((host) => lookup(host, { all: true }).catch(() => [])))
  const addresses = new Set(found.flat().map(({ address }) => address))
  return [...addresses].filter((address) => !isPublic.allows(address, ''))
}

/** `folder`: the user's home, where no project has settings of its own. */
function output(
  command: string,
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
  cwd: string,
): Promise<string> {
  // npm passes its settings on to what it starts, those of the project included. Narrow columns would break the address.
  const own = Object.entries(environment).filter(([name]) => !/^npm_/i.test(name))
  const env = { ...Object.fromEntries(own), COLUMNS: '1000', DOTNET_CLI_TELEMETRY_OPTOUT: '1', DOTNET_NOLOGO: '1' }
  return new Promise((resolve) => {
    execFile(command, args, { cwd, env, timeout: PATIENCE_MS, killSignal: 'SIGKILL' }, (error, text) =>
      resolve(error ? '' : text),
    )
  })
}
