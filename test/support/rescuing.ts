/** `cairn rescue` as an operator runs it, with the settings of a primary that is not running. */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import type { Part } from './processes.js'

const PROGRAM = fileURLToPath(new URL('../../deploy/cairn.js', import.meta.url))

export interface RescueRan {
  code: number | null
  out: string
  err: string
}

export async function runRescue(primary: Part, keyFile: string, nodes: Part[], ...more: string[]): Promise<RescueRan> {
  const { data, port, fleetPort, host, fleetHost } = primary.settings as PrimarySettings
  const settings = { data, port, 'fleet-port': fleetPort, host, 'fleet-host': fleetHost, 'recovery-key-file': keyFile }
  const given = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, `${value}`])
  const asked = nodes.flatMap(({ url }) => ['--node', url])
  const args = [PROGRAM, 'rescue', '--json', '--log-level', 'error', ...given, ...asked, ...more]
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] })
  const [out, err]: [Buffer[], Buffer[]] = [[], []]
  child.stdout.on('data', (chunk: Buffer) => out.push(chunk))
  child.stderr.on('data', (chunk: Buffer) => err.push(chunk))
  const code = await new Promise<number | null>((resolve) => child.once('close', resolve))
  return { code, out: Buffer.concat(out).toString(), err: Buffer.concat(err).toString() }
}
