/**
 * Runs a primary and a node as processes and checks them from outside. After the tests, both must be the same processes, must not have
 * grown by more than the limit, must have no new log errors, no temporary files and hardly more open descriptors, and must not have logged
 * a secret.
 */
import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { until, untilDespiteErrors } from '../support/fleet.js'
import { type Part, type ProcessFleet, processFleet } from '../support/processes.js'

export interface Watched {
  fleet: ProcessFleet
  parts: Part[]
  primary: string
  node: string
  /** Both sides, for rows that are sent to each. */
  sides: [name: string, url: () => string][]
  /** Waits until both are idle, and records their state for comparison. */
  begin(): Promise<void>
  /** Checks that the state is unchanged. `secrets`: texts that must not be in any log. `growthBytes`: how much memory each may need more. */
  end(secrets?: string[], growthBytes?: number): Promise<void>
  close(): Promise<void>
}

/** V8's young generation alone takes about 60 MiB of this under load. */
const GROWTH_BYTES = 160 * 1024 * 1024
/** Connections that clients keep open, and files that are kept open for them. */
const GROWTH_DESCRIPTORS = 200

export async function watched(): Promise<Watched> {
  const fleet = await processFleet({ nodes: 1, primary: { logLevel: 'info' }, node: { logLevel: 'info' } })
  const parts = [fleet.primary, ...fleet.nodes]
  const [primary, node] = parts.map(({ url }) => url) as [string, string]
  let before: Look[] = []
  return {
    fleet,
    parts,
    primary,
    node,
    sides: [
      ['primary', () => primary],
      ['node', () => node],
    ],
    begin: async () => {
      await until(async () => (await number(node)) === (await number(primary)))
      before = await Promise.all(parts.map(look))
    },
    end: async (secrets = [], growthBytes = GROWTH_BYTES) => {
      await untilDespiteErrors(async () => (await Promise.all(parts.map(temporary))).flat().length === 0)
      await untilDespiteErrors(async () => {
        const counts = await Promise.all(parts.map(descriptors))
        return counts.every((count, index) => count - (before[index]?.descriptors ?? 0) < GROWTH_DESCRIPTORS)
      })
      const after = await Promise.all(parts.map(look))
      for (const [index, part] of parts.entries()) {
        const [a, b] = [before[index], after[index]]
        assert.ok(a && b)
        assert.equal(part.exit, undefined, part.output)
        assert.equal(b.pid, a.pid)
        assert.equal(b.number, a.number, 'something was recorded')
        assert.ok(b.bytes - a.bytes < growthBytes, `${part.url} grew by ${b.bytes - a.bytes} bytes`)
        for (const secret of secrets) assert.ok(!part.output.includes(secret), 'a secret is in a log')
        assert.deepEqual(part.output.split('\n').filter(isFault), [])
      }
    },
    close: () => fleet.close(),
  }
}

/** A log line with a stack tells of a fault, unless it only warns that a busy machine has missed a deadline. */
function isFault(line: string): boolean {
  return line.includes('"stack"') && !(line.startsWith('{"level":40,') && line.includes('"stack":"TimeoutError:'))
}

interface Look {
  pid: number
  number: number
  /** Resident memory in bytes. */
  bytes: number
  descriptors: number
}

async function look(part: Part): Promise<Look> {
  return {
    pid: part.pid,
    number: await number(part.url),
    bytes: await residentBytes(part.pid),
    descriptors: await descriptors(part),
  }
}

/** Open files and connections. */
async function descriptors({ pid }: Part): Promise<number> {
  return (await readdir(`/proc/${pid}/fd`)).length
}

export async function residentBytes(pid: number): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '')
  const [, kilobytes = '0'] = /^VmRSS:\s+(\d+) kB/m.exec(status) ?? []
  return Number(kilobytes) * 1024
}

async function number(url: string): Promise<number> {
  return ((await (await fetch(`${url}/health`)).json()) as { number: number }).number
}

async function temporary({ settings }: Part): Promise<string[]> {
  const folder = 'fleetPort' in settings ? 'store' : 'cache'
  return readdir(join(settings.data, folder, 'incoming'))
}
