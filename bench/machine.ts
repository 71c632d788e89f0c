/** Describes the machine on which the figures were measured, so that they can be compared. */
import { spawnSync } from 'node:child_process'
import { availableParallelism, cpus, release, totalmem } from 'node:os'
import { fileURLToPath } from 'node:url'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

export interface Machine {
  cores: number
  cpu: string
  memoryGiB: number
  kernel: string
  node: string
  nginx: string
  wrk: string
}

export function machine(): Machine {
  return {
    cores: availableParallelism(),
    cpu: cpus()[0]?.model ?? 'unknown',
    memoryGiB: Math.round(totalmem() / 1024 ** 3),
    // Builders of virtual machines add names of their own.
    kernel: release().split('.', 2).join('.'),
    node: process.version,
    nginx: versionOf('nginx', ['-v'], /nginx\/(\S+)/),
    wrk: versionOf('wrk', ['-v'], /wrk (\S+)/),
  }
}

export function summary({ cores, cpu, memoryGiB, kernel, node, nginx, wrk }: Machine): string {
  return `${cores} cores (${cpu}), ${memoryGiB} GiB, Linux ${kernel}, Node ${node}, nginx ${nginx}, wrk ${wrk}`
}

/** The commit that is checked out. Changes to the published results do not count as changes. */
export function commit(checkout = ROOT): string {
  const git = (...args: string[]) => spawnSync('git', args, { cwd: checkout, encoding: 'utf8' }).stdout?.trim() ?? ''
  const head = git('rev-parse', '--short=8', 'HEAD')
  if (head === '') return 'no commit'
  return `commit ${head}${git('status', '--porcelain', '--', '.', ':!bench/*results.txt') === '' ? '' : ' with changes'}`
}

export function describe(found: Machine): string {
  return (
    `${summary(found)}\n` +
    'Registry, database, rivals and load generators share these cores; nothing is pinned. A ratio compares two runs under the same sharing.'
  )
}

function versionOf(program: string, args: string[], pattern: RegExp): string {
  const { stdout, stderr } = spawnSync(program, args, {
    encoding: 'utf8',
    env: { ...process.env, PATH: `${process.env.PATH ?? ''}:/usr/sbin` },
  })
  return pattern.exec(`${stdout ?? ''}${stderr ?? ''}`)?.[1] ?? 'missing'
}
