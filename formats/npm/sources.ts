/** Sets up npm, pnpm, Yarn and Bun. The token is always bound to the repository's URL, since a project may choose another registry. */
import { parse } from 'yaml'
import { z } from 'zod'
import {
  type AskClient,
  type ClientSetup,
  type ClientSource,
  type SettingsFile,
  type SetupTarget,
  section,
  type UserMachine,
} from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

/** Corepack would download a missing client, and write its version into the project. */
const QUIET = {
  variables: {
    COREPACK_ENABLE_NETWORK: '0',
    COREPACK_ENABLE_AUTO_PIN: '0',
    npm_config_update_notifier: 'false',
    npm_config_manage_package_manager_versions: 'false',
    YARN_ENABLE_TELEMETRY: '0',
  },
}
const settingsSchema = z.record(z.string(), z.unknown())
const scopesSchema = z.record(z.string(), z.object({ npmRegistryServer: z.string() }))

export const setups: ClientSetup[] = [
  { programs: ['npm'], files: (target, machine) => [npmrc(target, machine)], sources: npmSources },
  { programs: ['pnpm'], files: (target, machine) => [npmrc(target, machine)], sources: npmSources },
  {
    programs: ['yarn'],
    // Each project chooses its generation of Yarn, so both are set up.
    files: (target, machine) => [...classicYarn(target, machine), modernYarn(target, machine)],
    sources: yarnSources,
  },
  {
    programs: ['bun'],
    files: (target, machine) => [npmrc(target, machine)],
    sources: () => Promise.reject(new RegistryError('unsupported', 'Bun has no command that shows its registry')),
  },
]

function npmrc({ base, token }: SetupTarget, { home, environment }: UserMachine, more: object = {}): SettingsFile {
  const values = { registry: `${base}/`, ...(token && { [`${withoutScheme(base)}/:_authToken`]: token, ...more }) }
  const path = environment.NPM_CONFIG_USERCONFIG || environment.npm_config_userconfig || '~/.npmrc'
  return {
    path: path.startsWith('~/') ? home + path.slice(1) : path,
    syntax: 'ini',
    entries: Object.entries(values).map(([name, value]) => ({ key: [name], text: `${name}=${value}` })),
  }
}

function classicYarn(target: SetupTarget, machine: UserMachine): SettingsFile[] {
  const { base, isPublic } = target
  return [
    npmrc(target, machine, isPublic ? {} : { [`${withoutScheme(base)}/:always-auth`]: true }),
    { path: `${machine.home}/.yarnrc`, syntax: 'words', entries: [{ key: ['registry'], text: `registry "${base}/"` }] },
  ]
}

function modernYarn({ base, token }: SetupTarget, { home }: UserMachine): SettingsFile {
  const { protocol, hostname } = new URL(base)
  const entries: SettingsFile['entries'] = [{ key: ['npmRegistryServer'], text: `npmRegistryServer: "${base}"` }]
  const whitelist = (present = ''): string => {
    const hosts = [parse(present)?.unsafeHttpWhitelist ?? [], hostname].flat()
    return `unsafeHttpWhitelist: ${JSON.stringify([...new Set(hosts)])}`
  }
  if (protocol === 'http:') entries.push({ key: ['unsafeHttpWhitelist'], text: whitelist })
  if (token)
    entries.push(section(['npmRegistries'], 'npmRegistries: {}'), {
      key: ['npmRegistries', base],
      text: `"${base}": { npmAlwaysAuth: true, npmAuthToken: "${token}" }`,
    })
  return { path: `${home}/.yarnrc.yml`, syntax: 'yaml', entries }
}

function withoutScheme(url: string): string {
  return url.replace(/^https?:/, '')
}

async function npmSources(ask: AskClient): Promise<ClientSource[]> {
  const settings = settingsSchema.parse(JSON.parse(await ask(['config', 'list', '--json'], QUIET)))
  // The JSON omits URLs with credentials, and the plain list names their keys.
  for (const [name] of (await ask(['config', 'list'], QUIET)).matchAll(/^(?:@[^\s:]+:)?registry(?= =)/gm))
    settings[name] ??= 'an address that npm hides'
  return registriesIn(settings)
}

function registriesIn(settings: Record<string, unknown>): ClientSource[] {
  // pnpm has a built-in registry for the scope @jsr.
  const scoped = Object.keys(settings).filter((name) => name.endsWith(':registry') && name !== '@jsr:registry')
  return [
    { address: z.string().parse(settings.registry) },
    ...scoped.map((name) => ({ address: String(settings[name]), scope: name.replace(':registry', '') })),
  ]
}

async function yarnSources(ask: AskClient): Promise<ClientSource[]> {
  if ((await ask(['--version'], QUIET)).startsWith('1.')) {
    const lines = (await ask(['config', 'list', '--json'], QUIET)).trim().split('\n')
    const [own, ofNpm] = lines.map((line) => settingsSchema.safeParse(JSON.parse(line).data).data).filter(Boolean)
    // When it installs, Yarn 1 prefers the registry of npm's settings to the one that `yarn config get` shows.
    return registriesIn({ ...own, ...ofNpm })
  }
  // Yarn prints the word undefined for an empty map.
  const get = async (name: string): Promise<unknown> =>
    JSON.parse((await ask(['config', 'get', name, '--json'], QUIET)).replace(/^undefined/, '{}'))
  const scopes = Object.entries(scopesSchema.parse(await get('npmScopes'))).map(([name, { npmRegistryServer }]) => [
    `@${name}:registry`,
    npmRegistryServer,
  ])
  return registriesIn({ registry: await get('npmRegistryServer'), ...Object.fromEntries(scopes) })
}
