/** Sets up Cargo: the repository becomes a registry of its name, and replaces the default source unless it is a local one. */
import { z } from 'zod'
import {
  type AskClient,
  type ClientSetup,
  type ClientSource,
  type SettingsEntry,
  type SettingsFile,
  type SetupTarget,
  section,
  type UserMachine,
} from '../../protocol/format/client-setup.js'

const DEFAULT_SOURCE = 'crates-io'
const configSchema = z.object({
  source: z.record(z.string(), z.record(z.string(), z.string())).default({}),
  registries: z.record(z.string(), z.object({ index: z.string().optional() })).default({}),
})

export const setups: ClientSetup[] = [{ programs: ['cargo'], keepsOtherSources: true, files, sources }]

function files({ base, key, token, isLocal }: SetupTarget, { home, environment, exists }: UserMachine): SettingsFile[] {
  const folder = environment.CARGO_HOME || `${home}/.cargo`
  const file = (stem: string, entries: SettingsEntry[]): SettingsFile => ({
    // Cargo prefers a file with the old name, which has no extension.
    path: exists(`${folder}/${stem}`) ? `${folder}/${stem}` : `${folder}/${stem}.toml`,
    syntax: 'toml',
    entries,
  })
  // Cargo reserves the name of its default source, and accepts neither dots nor a leading digit.
  const name = key === DEFAULT_SOURCE ? `cairn-${key}` : key.replaceAll('.', '-').replace(/^\d/, '_$&')
  const config = file('config', [
    ...table(`registries.${name}`, {
      index: `sparse+${base}/`,
      ...(token && { 'credential-provider': 'cargo:token' }),
    }),
    ...(isLocal ? [] : table(`source.${DEFAULT_SOURCE}`, { 'replace-with': name })),
  ])
  return token ? [config, file('credentials', table(`registries.${name}`, { token }))] : [config]
}

function table(name: string, values: Record<string, string>): SettingsEntry[] {
  const entries = Object.entries(values).map(([key, value]) => ({ key: [name, key], text: `${key} = "${value}"` }))
  return [section([name], `[${name}]`), ...entries]
}

async function sources(ask: AskClient): Promise<ClientSource[]> {
  // `cargo config` is unstable, and the first variable makes a stable Cargo accept it.
  const variables = { RUSTC_BOOTSTRAP: '1', RUSTUP_AUTO_INSTALL: '0' }
  const get = async (...key: string[]): Promise<unknown> =>
    JSON.parse(await ask(['-Zunstable-options', 'config', 'get', '--format=json-value', ...key], { variables }))
  const { source, registries } = configSchema.parse(await get())
  const addressOf = async (name: string, seen: readonly string[] = []): Promise<string> => {
    const { 'replace-with': next, ...place } = source[name] ?? {}
    if (next !== undefined && !seen.includes(next)) return addressOf(next, [...seen, name])
    if (name === DEFAULT_SOURCE) return 'its default registry'
    // Variables count only when a single value is asked for.
    const index = Object.values(place)[0] ?? String(await get(`registries.${name}.index`))
    const replaced = Object.keys(source).find((one) => source[one]?.registry === index)
    return replaced && seen.length === 0 ? addressOf(replaced, [name]) : index.replace(/^sparse\+/, '')
  }
  const found: ClientSource[] = [{ address: await addressOf(DEFAULT_SOURCE) }]
  for (const [name, { index }] of Object.entries(registries))
    if (index !== undefined) found.push({ address: await addressOf(name), scope: name })
  return found
}
