/** Bun has no command that shows its registry, so its settings are read as it reads them. */
import { join } from 'node:path'
import { parse as parseToml } from 'smol-toml'
import { z } from 'zod'
import { ABSENT } from '../../protocol/format/absent-name.js'
import {
  type AskClient,
  basicAuthorization,
  type CheckedProject,
  type ClientSource,
  SCRATCH,
  type UserMachine,
} from '../../protocol/format/client-setup.js'
import { authorizationAt, projectFolders, readNpmSettings } from './npmrc.js'
import { hostOf, lockedSources, registriesIn } from './sources.js'
import { keyAt } from './travel.js'
import { absentTarball } from './yarn-sources.js'

const REMEDY = 'Bun sends no token to another node; remove the addresses from its lock file'
const text = z.string().optional()
const registrySchema = z.union([
  z.string().transform((url) => ({ url, token: undefined, username: undefined, password: undefined })),
  z.object({ url: text, token: text, username: text, password: text }),
])
const bunfigSchema = z.object({
  install: z
    .object({ registry: registrySchema.optional(), scopes: z.record(z.string(), registrySchema).optional() })
    .optional(),
})

export async function bunSources(
  ask: AskClient,
  machine: UserMachine,
  project: CheckedProject,
): Promise<ClientSource[]> {
  const { home, environment, read } = machine
  const folders = projectFolders(project.folder, machine)
  const homes = [environment.XDG_CONFIG_HOME ?? [], home].flat()
  const npmrc = readNpmSettings(
    [...folders, ...homes].map((folder) => join(folder, '.npmrc')),
    machine,
  )
  const addresses: Record<string, string> = { registry: 'its default registry', ...Object.fromEntries(npmrc) }
  const ofBunfig = new Map<string, string>()
  const expanded = (value = ''): string => (value.startsWith('$') ? (environment[value.slice(1)] ?? '') : value)
  const bunfigs = [
    ...folders.map((folder) => join(folder, 'bunfig.toml')),
    ...homes.map((folder) => join(folder, '.bunfig.toml')),
  ]
  for (const path of bunfigs.toReversed()) {
    const { registry, scopes = {} } = bunfigSchema.parse(parseToml(read(path))).install ?? {}
    const scoped = Object.entries(scopes).map(([name, one]) => [`@${name.replace('@', '')}:registry`, one] as const)
    for (const [name, one] of [['registry', registry] as const, ...scoped]) {
      if (!one?.url) continue
      const address = expanded(one.url)
      addresses[name] = address
      if (one.token) ofBunfig.set(address, `Bearer ${expanded(one.token)}`)
      else if (one.password) ofBunfig.set(address, basicAuthorization(expanded(one.username), expanded(one.password)))
    }
  }
  const variable = environment.BUN_CONFIG_REGISTRY || environment.NPM_CONFIG_REGISTRY || environment.npm_config_registry
  const registries = registriesIn({ ...addresses, ...(variable && { registry: variable }) }).map((source) => ({
    ...source,
    authorization: ofBunfig.get(source.address) ?? authorizationAt(npmrc, keyAt(source.address.replace(/\/$/, ''), '')),
  }))
  // Bun has credentials only for registries. Before version 1.4, it sent them to any host that a lock file named.
  const isCareless = /^1\.[0-3]\./.test(await ask(['--version']))
  const locked = lockedSources(project.lockFiles(/^bun\.lockb?$/), project).map((source) => {
    const registry = registries.find(({ address }) => isCareless || hostOf(address) === hostOf(source.address))
    return { ...source, authorization: registry?.authorization ?? null, remedy: REMEDY }
  })
  const rcFiles = ['.npmrc', 'bunfig.toml'].map((name) => [name, read(join(project.folder, name))])
  return [...registries, ...locked].map((source: ClientSource) => {
    const name = source.scope ? `${source.scope}/${ABSENT}` : ABSENT
    const manifest = { dependencies: { [name]: '0.0.0' } }
    const packages = { [name]: [`${name}@0.0.0`, absentTarball(source.address), {}, ''] }
    const files = {
      ...Object.fromEntries(rcFiles),
      'package.json': JSON.stringify(manifest),
      'bun.lock': JSON.stringify({ lockfileVersion: 1, workspaces: { '': manifest }, packages }),
    }
    const args = [
      'install',
      '--cwd',
      SCRATCH,
      '--cache-dir',
      `${SCRATCH}/cache`,
      '--frozen-lockfile',
      '--ignore-scripts',
    ]
    return { ...source, trial: { args, files, variables: { BUN_CONFIG_HTTP_RETRY_COUNT: '0' }, absent: /\.tgz - 404/ } }
  })
}
