/** The go command, with one proxy as its only source. */
import { program } from '../../clients/client.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'

export const GO = program('go')

/** GOVCS keeps the command from asking the hosts that modules are named after. */
export function goVariables(proxy: string): Record<string, string> {
  return { GOPROXY: proxy.replace(/\/$/, ''), GOFLAGS: '-modcacherw -mod=mod', GOTOOLCHAIN: 'local', GOVCS: '*:off' }
}

export async function go(machine: ComparedMachine, line: string, options: ComparedRunOptions = {}): Promise<string> {
  await machine.write({ '../home/.config/go/telemetry/mode': 'off' })
  const variables = { ...goVariables(machine.url), ...options.variables }
  return (await machine.run(GO, line.split(' '), { ...options, variables })).output
}
