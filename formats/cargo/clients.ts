/** For Cargo, the repository becomes a registry of its name. `cairn connect` also lets it replace the default source, unless it is local. */
import { exactly, shell } from '../../protocol/format/client-guide.js'
import {
  type ClientFile,
  type ClientRepository,
  destinationsOf,
  labelOf,
  only,
  ownToken,
  type PackageClient,
  type ValueSetting,
} from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { DEFAULT_SOURCE, registryName } from './registry-name.js'

const ANY_CRATE = { name: 'your-crate', version: '' }
const PROVIDER = 'cargo:token'
const CONFIG: ClientFile = { ...inCargoHome('config'), name: '~/.cargo/config.toml' }
const CREDENTIALS = inCargoHome('credentials')

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, key, isLocal, otherSites, package: asked = ANY_CRATE } = repository
  const token = ownToken(repository)
  const name = registryName(key)
  const table = `registries.${name}`
  const ofRegistry = (field: string, value: string, file = CONFIG): ValueSetting => ({
    value,
    file,
    key: [table, field],
    variable: `CARGO_${table}_${field}`.toUpperCase().replaceAll(/[.-]/g, '_'),
  })
  const apart = destinationsOf(repository).filter((one) => one.key !== key)
  const index = `sparse+${base}/`
  const add = command`cargo add ${exactly(asked, '@')} --registry ${name}`
  return [
    {
      name: 'cargo',
      settings: [
        ...only('guide', { file: CONFIG, key: ['registry', 'global-credential-providers'], value: [PROVIDER] }),
        ofRegistry('index', index),
        // Cargo reads a private registry only if a provider is named. The commands leave the providers of other registries alone.
        { ...ofRegistry('credential-provider', PROVIDER), isCredential: true, only: ['run', 'connect'] },
        // The guide's lines name the registry instead.
        ...only(
          'connect',
          !isLocal && {
            file: CONFIG,
            key: [`source.${DEFAULT_SOURCE}`, 'replace-with'],
            value: otherSites.length > 0 ? nearName(key) : name,
          },
        ),
        {
          ...ofRegistry('token', token, CREDENTIALS),
          command: `cargo login --registry ${name} ${token}`,
          isCredential: true,
          inCi: true,
        },
        ...apart.flatMap((one) => registrySettings(registryName(one.key), one.base, one.token)),
        ...[key, ...apart.map((one) => one.key)].flatMap((one) => travelSettings(one, repository)),
      ],
      install: shell(add),
      publish: shell(`cargo publish --registry ${name}`),
      // Later builds need the address of the registry, too.
      installOnce: shell(
        command`mkdir -p .cargo && printf ${`[${table}]\\nindex = "${index}"\\n`} >> .cargo/config.toml`,
        add,
      ),
      connect: {
        programs: ['cargo'],
        keepsOtherSources: true,
        publishes: 'as-it-reads',
        sources: async (...given) => (await import('./sources.js')).cargoSources(...given),
      },
    },
    {
      name: 'cargo install',
      install: shell(
        '# dependencies come from the address under which the crate was published',
        command`cargo install ${exactly(asked, '@')} --index ${index}`,
      ),
    },
  ]
}

/**
 * A project may give the registry the address of another office, which then stands in its lock file. Each such address is replaced by a
 * second registry at the node, whose name no project overrides. Cargo refuses two registries with one URL, so it has the format's own path.
 */
function travelSettings(key: string, { site, otherSites, token }: ClientRepository): ValueSetting[] {
  if (otherSites.length === 0) return []
  return [
    ...registrySettings(nearName(key), `${site}/cargo/${key}`, token),
    ...otherSites.flatMap((other) => {
      const table = `source.${labelOf(other)}-${registryName(key)}`
      return [
        { file: CONFIG, key: [table, 'registry'], value: `sparse+${other}/repository/${key}/` },
        { file: CONFIG, key: [table, 'replace-with'], value: nearName(key) },
      ]
    }),
  ]
}

function nearName(key: string): string {
  return `cairn-nearest-${registryName(key)}`
}

function registrySettings(name: string, base: string, token: string): ValueSetting[] {
  const table = `registries.${name}`
  return [
    { file: CONFIG, key: [table, 'index'], value: `sparse+${base}/` },
    { file: CONFIG, key: [table, 'credential-provider'], value: PROVIDER, isCredential: true },
    { file: CREDENTIALS, key: [table, 'token'], value: token, isCredential: true },
  ]
}

/** Cargo prefers a file with the old name, which has no extension. */
function inCargoHome(stem: string): ClientFile {
  const places = ['$CARGO_HOME', '~/.cargo'].flatMap((home) => [
    { path: `${home}/${stem}`, ifExists: true } as const,
    `${home}/${stem}.toml`,
  ])
  return { syntax: 'toml', places }
}
