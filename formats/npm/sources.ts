/** Asks npm, pnpm and Yarn for their sources. */
import { z } from 'zod'
import type { AskClient, ClientSource } from '../../protocol/format/client-setup.js'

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

export async function npmSources(ask: AskClient): Promise<ClientSource[]> {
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

export async function yarnSources(ask: AskClient): Promise<ClientSource[]> {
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
