/** conda, micromamba and pixi on the machine of a comparison. Each knows only that machine's channel. */
import { join } from 'node:path'
import { built, type Ran } from '../../clients/client.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'

export const [CONDA, MICROMAMBA, PIXI] = [built('conda'), built('micromamba'), built('pixi')]

export async function runConda(
  machine: ComparedMachine,
  client: typeof CONDA,
  args: string[],
  options: ComparedRunOptions = {},
): Promise<Ran> {
  const { home, url } = machine
  const lacksChannel = ['create', 'search'].includes(args[0] ?? '') && !args.includes('--override-channels')
  const channel = lacksChannel ? ['--override-channels', '-c', url] : []
  const variables = {
    MAMBA_ROOT_PREFIX: join(home, 'mamba'),
    CONDA_PKGS_DIRS: join(home, `packages-of-${client.name}`),
    CONDA_NOTIFY_OUTDATED_CONDA: 'false',
    CONDA_REGISTER_ENVS: 'false',
    RATTLER_AUTH_FILE: join(home, 'credentials.json'),
    ...options.variables,
  }
  await machine.write({ '../home/.mambarc': 'repodata_shards_ttl: 0\nlocal_repodata_ttl: 0\n' })
  return machine.run(client, [...args, ...channel], { ...options, variables })
}

/** The empty `conda-pypi-map` keeps pixi from downloading a table of Python's names. */
export function pixiProject(channel: string, platforms: string[], dependencies: Record<string, string>): string {
  const lines = Object.entries(dependencies).map(([name, version]) => `"${name}" = "${version}"`)
  const workspace = [`channels = ["${channel}"]`, `platforms = ${JSON.stringify(platforms)}`, 'conda-pypi-map = {}']
  return ['[workspace]', 'name = "compared"', ...workspace, '[dependencies]', ...lines, ''].join('\n')
}
