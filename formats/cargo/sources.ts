/** Asks Cargo for its sources. */
import { z } from 'zod'
import type { AskClient, ClientSource } from '../../protocol/format/client-setup.js'
import { DEFAULT_SOURCE } from './registry-name.js'

const configSchema = z.object({
  source: z.record(z.string(), z.record(z.string(), z.string())).default({}),
  registries: z.record(z.string(), z.object({ index: z.string().optional() })).default({}),
})

export async function cargoSources(ask: AskClient): Promise<ClientSource[]> {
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
