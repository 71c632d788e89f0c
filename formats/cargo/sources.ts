/** Asks Cargo for its sources. */
import { join } from 'node:path'
import { parse as parseToml } from 'smol-toml'
import { z } from 'zod'
import { ABSENT } from '../../protocol/format/absent-name.js'
import type { AskClient, CheckedProject, ClientSource, UserMachine } from '../../protocol/format/client-setup.js'
import { DEFAULT_SOURCE, registryName } from './registry-name.js'

const registriesSchema = z
  .record(z.string(), z.object({ index: z.string().optional(), token: z.string().optional() }))
  .default({})
const credentialsSchema = z.object({ registries: registriesSchema })
const configSchema = credentialsSchema.extend({
  source: z.record(z.string(), z.record(z.string(), z.string())).default({}),
})

export async function cargoSources(
  ask: AskClient,
  machine: UserMachine,
  project: CheckedProject,
): Promise<ClientSource[]> {
  // `cargo config` is unstable, and the first variable makes a stable Cargo accept it.
  const variables = { RUSTC_BOOTSTRAP: '1', RUSTUP_AUTO_INSTALL: '0' }
  const settings = await ask(['-Zunstable-options', 'config', 'get', '--format=json-value'], { variables })
  const { source, registries } = configSchema.parse(JSON.parse(settings))
  const credentials = storedCredentials(machine)
  const variable = (name: string, field: string): string | undefined =>
    machine.environment[`CARGO_REGISTRIES_${name.toUpperCase().replaceAll('-', '_')}_${field}`]
  const indexOf = (name: string): string | undefined => variable(name, 'INDEX') ?? registries[name]?.index
  const sourceAt = (index: string | undefined) =>
    Object.keys(source).find((one) => index && source[one]?.registry === index)

  /** The registry with this index, or its replacement. */
  const used = (index: string): ClientSource => {
    const replaced = sourceAt(index)
    return replaced === undefined ? direct(index) : followed(replaced)
  }
  const followed = (name: string, seen: readonly string[] = []): ClientSource => {
    const { 'replace-with': next, ...place } = source[name] ?? {}
    if (next !== undefined && !seen.includes(next)) return followed(next, [...seen, name])
    return direct(name === DEFAULT_SOURCE ? 'its default registry' : (Object.values(place)[0] ?? indexOf(name) ?? name))
  }
  const direct = (index: string): ClientSource => {
    const address = index.replace(/^sparse\+/, '')
    const name = Object.keys(registries).find((one) => indexOf(one) === index)
    const token = name && (variable(name, 'TOKEN') ?? credentials[name]?.token ?? registries[name]?.token)
    const args = ['search', '--limit=1', name ? `--registry=${name}` : `--index=${index}`, ABSENT]
    const trial = { args, variables: { RUSTUP_AUTO_INSTALL: '0', CARGO_NET_RETRY: '0' } }
    return { address, authorization: token && `Bearer ${token.replace(/^Bearer /, '')}`, trial }
  }

  const named = Object.keys(registries).flatMap((name) => {
    const index = indexOf(name)
    return index === undefined ? [] : { ...used(index), scope: name }
  })
  const locked = project.lockFiles(/^Cargo\.lock$/).flatMap(({ file, text }) =>
    project.addressesIn(text).map((address): ClientSource => {
      const [index, name] = [`sparse+${address}/`, registryName(address.split('/').at(-1) ?? '')]
      const isNamed = Object.keys(registries).some((one) => indexOf(one) === index)
      if (isNamed || indexOf(name) === undefined || text.includes(`"${indexOf(name)}"`)) return { ...used(index), file }
      const problem = `\`--locked\` fails, because ${name} has another address here; give it this one in the project's .cargo/config.toml`
      return { address, file, problem }
    }),
  )
  return [followed(DEFAULT_SOURCE), ...named, ...locked]
}

function storedCredentials({ home, environment, read }: UserMachine): z.output<typeof registriesSchema> {
  const path = join(environment.CARGO_HOME || join(home, '.cargo'), 'credentials')
  return credentialsSchema.parse(parseToml(read(path) || read(`${path}.toml`))).registries
}
