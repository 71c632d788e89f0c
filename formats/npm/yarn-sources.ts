/** Asks Yarn for its sources. Yarn 1 and later versions have nothing in common here. */
import { join } from 'node:path'
import { z } from 'zod'
import { ABSENT } from '../../protocol/format/absent-name.js'
import {
  type AskClient,
  type CheckedProject,
  type ClientSource,
  SCRATCH,
  type UserMachine,
} from '../../protocol/format/client-setup.js'
import { authorizationAt, projectFolders } from './npmrc.js'
import { lockedSources, QUIET, registriesIn, settingsSchema } from './sources.js'
import { keyAt } from './travel.js'

const REMEDY = 'Yarn 1 sends no token to another address with a port; replace that address in yarn.lock'
const logInSchema = z.object({
  npmAlwaysAuth: z.boolean().nullish(),
  npmAuthToken: z.string().nullish(),
  npmAuthIdent: z.string().nullish(),
})
const registriesSchema = z.record(z.string(), logInSchema)
const scopesSchema = z.record(z.string(), logInSchema.extend({ npmRegistryServer: z.string() }))

export async function yarnSources(
  ask: AskClient,
  machine: UserMachine,
  project: CheckedProject,
): Promise<ClientSource[]> {
  return (await ask(['--version'], QUIET)).startsWith('1.')
    ? oldYarnSources(ask, machine, project)
    : newYarnSources(ask, machine, project)
}

async function oldYarnSources(ask: AskClient, machine: UserMachine, project: CheckedProject): Promise<ClientSource[]> {
  const lines = (await ask(['config', 'list', '--json'], QUIET)).trim().split('\n')
  const [own, ofNpm] = lines.map((line) => settingsSchema.safeParse(JSON.parse(line).data).data).filter(Boolean)
  // When it installs, Yarn 1 prefers the registry of npm's settings to the one that `yarn config get` shows.
  const all = { ...own, ...ofNpm }
  const settings = new Map(Object.entries(all).map(([name, value]) => [name, String(value)]))
  const registries = registriesIn(all).map((source) => {
    const prefix = keyAt(source.address.replace(/\/$/, ''), '')
    const isSent = source.scope !== undefined || [`${prefix}always-auth`, 'always-auth'].some((name) => all[name])
    const authorization = isSent ? (authorizationAt(settings, prefix) ?? authorizationAt(settings, '')) : undefined
    return { ...source, authorization: authorization ?? null }
  })
  const locked = lockedSources(project.lockFiles(/^yarn\.lock$/), project).map((source): ClientSource => {
    const { address } = source
    const registry = registries.find((one) => `${address}/`.startsWith(one.address))
    if (registry) return { ...source, ...registry }
    const header = [...settings].find(([name]) => {
      const [place = '', , field] = name.split(':')
      return field === 'authorization' && keyAt(address, '').startsWith(place)
    })
    const hasPort = /^https?:\/\/[^/]*:/.test(address)
    return { ...source, authorization: header?.[1], ...(hasPort && { remedy: REMEDY }) }
  })
  const rcFiles = ['.npmrc', '.yarnrc'].map((name) => [name, machine.read(join(project.folder, name))])
  return [...registries, ...locked].map((source) => {
    // Only a download shows what Yarn 1 sends, so a project of one package is installed.
    const name = source.scope ? `${source.scope}/${ABSENT}` : ABSENT
    const files = {
      ...Object.fromEntries(rcFiles),
      'package.json': JSON.stringify({ dependencies: { [name]: '0.0.0' } }),
      'yarn.lock': `"${name}@0.0.0":\n  version "0.0.0"\n  resolved "${absentTarball(source.address)}"\n`,
    }
    const folders = ['--cwd', SCRATCH, '--cache-folder', `${SCRATCH}/cache`]
    const args = ['install', ...folders, '--non-interactive', '--ignore-scripts', '--network-timeout=20000']
    return { ...source, trial: { args, files, ...QUIET, absent: /Request failed \\?"404/ } }
  })
}

/** No route has this path, so no upstream is asked. */
export function absentTarball(address: string): string {
  return `${address.replace(/\/$/, '')}/-/${ABSENT}/-/-/absent.tgz`
}

async function newYarnSources(ask: AskClient, machine: UserMachine, project: CheckedProject): Promise<ClientSource[]> {
  // Yarn prints the word undefined for an empty map.
  const get = async (name: string): Promise<unknown> =>
    JSON.parse((await ask(['config', 'get', name, '--json', '--no-redacted'], QUIET)).replace(/^undefined/, '{}'))
  const general: Record<string, unknown> = {}
  for (const name of ['npmRegistryServer', ...Object.keys(logInSchema.shape)]) general[name] = await get(name)
  const scopes = scopesSchema.parse(await get('npmScopes'))
  const registries = registriesSchema.parse(await get('npmRegistries'))
  const named = Object.entries(scopes).map(([name, { npmRegistryServer }]) => [`@${name}:registry`, npmRegistryServer])
  // `yarn npm info` runs only in a project.
  const isProject = projectFolders(project.folder, machine).some((one) => machine.exists(join(one, 'package.json')))
  const info = [...(isProject ? [] : ['--cwd', SCRATCH]), 'npm', 'info']
  const files = { 'package.json': '{}', 'yarn.lock': '' }
  return registriesIn({ registry: general.npmRegistryServer, ...Object.fromEntries(named) }).map((source) => {
    const [url, scope] = [source.address.replace(/\/$/, ''), source.scope?.slice(1)]
    const ofScope = scopes[scope ?? '']
    const ofRegistry = registries[url] ?? registries[url.replace(/^https?:/, '')] ?? logInSchema.parse(general)
    const { npmAlwaysAuth, npmAuthToken, npmAuthIdent } =
      ofScope?.npmAuthToken || ofScope?.npmAuthIdent ? ofScope : ofRegistry
    const pair = npmAuthIdent?.includes(':') ? btoa(npmAuthIdent) : npmAuthIdent
    const header = npmAuthToken ? `Bearer ${npmAuthToken}` : pair && `Basic ${pair}`
    const authorization = ((scope || npmAlwaysAuth) && header) || null
    const variables = { ...QUIET.variables, YARN_HTTP_RETRY: '0', YARN_HTTP_TIMEOUT: '20000' }
    const trial = authorization
      ? { args: ['npm', 'whoami', ...(scope ? ['--scope', scope] : [])], variables }
      : { args: [...info, scope ? `@${scope}/${ABSENT}` : ABSENT], files, variables, absent: /Response Code\W+404/ }
    return { ...source, authorization, trial }
  })
}
