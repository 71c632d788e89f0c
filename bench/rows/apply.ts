/** How long `cairn apply` takes for a company's configuration, from the start of the command to its end. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { EXIT } from '../../deploy/exit-code.js'
import type { Bench, Context, Row } from '../bench.js'
import { PROGRAM, startCairn } from '../rig/cairn.js'

export const apply: Bench = { name: 'apply', title: 'configuration as code', run }

async function run({ rig, quick }: Context): Promise<Row[]> {
  const count = quick ? 100 : 10_000
  const { primary, rest } = await startCairn(rig, { nodes: 0 })
  const cwd = await rig.directory()
  const env = { CAIRN_URL: primary, CAIRN_TOKEN: rest.authorization.replace('Bearer ', '') }
  await writeFile(join(cwd, 'company.yaml'), stringify(company(count)))

  const timed = async (what: string, expected: number, ...args: string[]): Promise<Row> => {
    const began = performance.now()
    await new Promise<void>((resolve, reject) =>
      execFile(process.execPath, [PROGRAM, 'apply', ...args], { cwd, env, maxBuffer: 2 ** 26 }, (error) =>
        (error?.code ?? EXIT.ok) === expected ? resolve() : reject(error ?? new Error(`${what}: no difference`)),
      ),
    )
    const ms = performance.now() - began
    const limit = args.includes('--dry-run') && ({ must: { be: 'at most', value: 5000 } } as const)
    return { what: `${count} resources: ${what}`, value: ms, unit: 'ms', ...limit, raw: { ms: [ms] }, notes: [] }
  }
  return [
    await timed('dry run at an empty registry', EXIT.found, 'company.yaml', '--dry-run'),
    await timed('creating them', EXIT.ok, 'company.yaml'),
    await timed('dry run without a difference', EXIT.ok, 'company.yaml', '--dry-run'),
    await timed('export', EXIT.ok, '--export', 'export.yaml'),
    await timed('dry run of the export', EXIT.ok, 'export.yaml', '--dry-run'),
  ]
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
