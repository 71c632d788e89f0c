/** How long `cairn apply` takes for a company's configuration, from the start of the command to its end. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { EXIT } from '../../deploy/exit-code.js'
import type { Bench, Context, Row } from '../bench.js'
import { PROGRAM, startCairn } from '../rig/cairn.js'
import { Rig } from '../rig/rig.js'
import { median } from '../statistics.js'

export const apply: Bench = { name: 'apply', title: 'configuration as code', run }

/** Runs the command, which must end with the expected exit code, and returns the milliseconds that it took. */
type TimedApply = (expected: number, ...args: string[]) => Promise<number>

async function run({ rig, quick }: Context): Promise<Row[]> {
  const [count, rounds] = quick ? [100, 1] : [10_000, 5]
  const cwd = await rig.directory()
  await writeFile(join(cwd, 'company.yaml'), stringify(company(count)))

  const row = (what: string, ...ms: number[]): Row => ({
    what: `${count} resources: ${what}`,
    value: median(ms),
    unit: 'ms',
    ...(what.startsWith('dry run') && { must: { be: 'at most', value: 5000 } }),
    raw: { ms },
    notes: [],
  })
  const firstRuns: number[] = []
  // Each round gets a new primary, because a second dry run would find its code compiled.
  for (let round = 1; round < rounds; round++) {
    const own = new Rig()
    rig.onClose(() => own.close())
    firstRuns.push(await (await startPrimary(own, cwd))(EXIT.found, 'company.yaml', '--dry-run'))
    await own.close()
  }
  const timed = await startPrimary(rig, cwd)
  firstRuns.push(await timed(EXIT.found, 'company.yaml', '--dry-run'))
  return [
    row(`dry run at an empty registry, median of ${rounds} first runs`, ...firstRuns),
    row('creating them', await timed(EXIT.ok, 'company.yaml')),
    row('dry run without a difference', await timed(EXIT.ok, 'company.yaml', '--dry-run')),
    row('export', await timed(EXIT.ok, '--export', 'export.yaml')),
    row('dry run of the export', await timed(EXIT.ok, 'export.yaml', '--dry-run')),
  ]
}

async function startPrimary(rig: Rig, cwd: string): Promise<TimedApply> {
  const { primary, rest } = await startCairn(rig, { nodes: 0 })
  const env = { CAIRN_URL: primary, CAIRN_TOKEN: rest.authorization.replace('Bearer ', '') }
  return async (expected, ...args) => {
    const began = performance.now()
    await new Promise<void>((resolve, reject) =>
      execFile(process.execPath, [PROGRAM, 'apply', ...args], { cwd, env, maxBuffer: 2 ** 26 }, (error) =>
        (error?.code ?? EXIT.ok) === expected
          ? resolve()
          : reject(error ?? new Error('The dry run found no difference')),
      ),
    )
    return performance.now() - began
  }
}

/** Each team has a group, two repositories, three users and four grants. */
function company(count: number): object {
  const teams = Array.from({ length: count / 10 }, (_, i) => `team-${i}`)
  const repositories = teams.flatMap((team) =>
    ['npm', 'oci'].map((format) => ({ team, key: `${team}-${format}`, format })),
  )
  return {
    groups: teams.map((name) => ({ name })),
    repositories: repositories.map(({ team, key, format }) => ({ key, format, description: `Packages of ${team}` })),
    users: teams.flatMap((team) => [1, 2, 3].map((i) => ({ username: `${team}-${i}`, groups: [team] }))),
    grants: repositories.flatMap(({ team, key: repository }) => [
      { group: team, repository, role: 'developer' },
      { user: `${team}-1`, repository, role: 'maintainer' },
    ]),
  }
}
