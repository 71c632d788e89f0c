/** npm, pnpm, Yarn 1 and Bun share npm's settings. `cairn connect` always binds the token to the URL, since a project may choose another registry. */
import { ANY_PACKAGE, exactly, shell } from '../../protocol/format/client-guide.js'
import type { UserMachine } from '../../protocol/format/client-setup.js'
import {
  type ClientFile,
  type ClientRepository,
  type ClientSetting,
  type ConnectSupport,
  destinationsOf,
  only,
  ownToken,
  type PackageClient,
  type ValueSetting,
} from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { keyAt, npmTravelSettings, oldYarnTravelSettings, yarnTravelSettings } from './travel.js'

const NPMRC: ClientFile = { syntax: 'ini', places: [movedNpmrc, '~/.npmrc'] }
/** On Windows, npm alone prefers the variable HOME to the user's profile. */
const OWN_NPMRC: ClientFile = { syntax: 'ini', places: [movedNpmrc, { os: 'win32', path: '$HOME/.npmrc' }, '~/.npmrc'] }
const PROJECT_NPMRC: ClientFile = { syntax: 'ini', name: '.npmrc, in the project' }
const YARNRC: ClientFile = { syntax: 'words', places: ['~/.yarnrc'] }
const YARNRC_YML: ClientFile = { syntax: 'yaml', places: ['~/.yarnrc.yml'] }

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, hostname, isHttp, isPublic, sendsToken, authorities, package: asked = ANY_PACKAGE } = repository
  const token = ownToken(repository)
  const destinations = destinationsOf(repository)
  const apart = destinations.filter((one) => one.base !== base)
  /** The repository to publish to, if the one that is read takes none of the user's publishes. */
  const [detour] = apart.length === destinations.length ? apart : []
  const spec = exactly(asked, '@')
  const url = `${base}/`
  const option = command` --registry=${base}/`
  const registry = npmSetting('registry', url)
  const logIn = [{ base, token }, ...apart].map(
    (one): ValueSetting => ({ ...npmSetting(keyAt(one.base, '_authToken'), one.token), isCredential: true }),
  )
  const trust = (file: ClientFile, key: string): ValueSetting[] =>
    authorities === undefined ? [] : [{ file, key, value: authorities, ifAbsent: true }]
  // Without it npm follows the addresses in a lock file that was made with another registry or node.
  const npm: ValueSetting[] = [
    registry,
    ...logIn,
    ...npmTravelSettings(NPMRC, repository),
    { variable: 'npm_config_replace_registry_host', value: 'always' },
    ...trust(NPMRC, 'cafile'),
  ]
  const alwaysAuth = keyAt(base, 'always-auth')
  // pnpm and Yarn 4 refuse versions that are less than a day old, except for packages that are listed in a setting.
  const recent = command`--json ${JSON.stringify([asked.name])}`

  const server = { ...yarnSetting('npmRegistryServer', base), file: YARNRC_YML }
  const whitelist = { ...yarnSetting('unsafeHttpWhitelist', [hostname]), file: YARNRC_YML }
  const yarn: (ClientSetting | false)[] = [
    server,
    { command: `yarn config set -H npmPreapprovedPackages ${recent}` },
    isHttp && whitelist,
    ...trust(YARNRC_YML, 'httpsCaFilePath'),
    { ...yarnSetting('npmAuthToken', token), isCredential: true },
    // Without it Yarn 4 sends the token only when it publishes.
    sendsToken && { ...yarnSetting('npmAlwaysAuth', true), isCredential: true },
    ...[{ base, token }, ...apart].map(
      (one): ValueSetting => ({
        file: YARNRC_YML,
        key: ['npmRegistries', one.base],
        value: { npmAlwaysAuth: true, npmAuthToken: one.token },
        isCredential: true,
      }),
    ),
    ...yarnTravelSettings(YARNRC_YML, repository),
    detour !== undefined && { file: YARNRC_YML, key: 'npmPublishRegistry', value: detour.base },
  ]
  const yarnOnce = `${isHttp ? command`${whitelist.variable}=${hostname} ` : ''}${command`${server.variable}=${base}`}`

  const adding = (program: string, verb = 'add') => ({
    install: shell(command`${program} ${verb} ${spec}`),
    publish: shell(`${program} publish`),
    installOnce: shell(command`${program} ${verb} ${spec}` + option),
    // biome-ignore lint/suspicious/noTemplateCurlyInString: The client fills it in.
    ciToken: '${CAIRN_TOKEN}',
  })
  const connect = (program: string): ConnectSupport => ({
    programs: [program],
    downloadEnding: '.tgz',
    publishes: 'as-it-reads',
    ...(detour && { note: `Publish with --registry=${detour.base}/, or name that registry in publishConfig.` }),
    sources: async (...given) => (await import('./sources.js')).npmSources(program, ...given),
  })
  return [
    {
      name: 'npm',
      settings: npm.map((one) => (one.file ? { ...one, file: OWN_NPMRC } : one)),
      ...adding('npm', 'install'),
      connect: {
        ...connect('npm'),
        ...(hostname.startsWith('[') && {
          note: 'npm takes no IPv6 address in a URL; give the node a DNS name in its CAIRN_PUBLIC_URLS.',
        }),
      },
    },
    {
      name: 'pnpm',
      settings: [...npm, { command: `pnpm config set minimumReleaseAgeExclude ${recent}` }],
      ...adding('pnpm'),
      installOnce: shell(`${command`pnpm add ${spec}`}${option} --config.minimumReleaseAge=0`),
      connect: connect('pnpm'),
    },
    {
      name: 'Yarn 4',
      settings: yarn,
      install: shell(command`yarn add ${spec}`),
      publish: shell('yarn install && yarn npm publish'),
      installOnce: shell(yarnOnce + command` YARN_NPM_MINIMAL_AGE_GATE=0 yarn add ${spec}`),
    },
    {
      name: 'Yarn 1',
      settings: [
        { ...registry, command: `yarn config set registry ${url}` },
        ...logIn,
        ...trust(NPMRC, 'cafile'),
        // Without it Yarn 1 sends the token only for packages with a scope.
        !isPublic && {
          file: NPMRC,
          key: alwaysAuth,
          value: true,
          command: `echo '${alwaysAuth}=true' >> ~/.npmrc`,
          inCi: PROJECT_NPMRC,
          isCredential: true,
        },
        { file: YARNRC, key: 'registry', value: url },
        ...oldYarnTravelSettings(YARNRC, repository),
        // Each project chooses its generation of Yarn, so both are set up.
        ...only('connect', ...yarn),
      ],
      ...adding('yarn'),
      connect: {
        ...connect('yarn'),
        sources: async (...given) => (await import('./yarn-sources.js')).yarnSources(...given),
      },
    },
    {
      name: 'Bun',
      settings: npm,
      ...adding('bun'),
      connect: {
        ...connect('bun'),
        sources: async (...given) => (await import('./bun-sources.js')).bunSources(...given),
      },
    },
  ]
}

function npmSetting(key: string, value: string): ValueSetting {
  const variable = `npm_config_${key}`
  return { key, value, variable, file: NPMRC, inCi: PROJECT_NPMRC, command: `npm config set ${key} ${value}` }
}

function yarnSetting(key: string, value: string | boolean | string[]): ValueSetting & { variable: string } {
  const variable = `YARN_${key.replaceAll(/[A-Z]/g, '_$&').toUpperCase()}`
  const written = Array.isArray(value) ? command`--json ${JSON.stringify(value)}` : value
  return { key, value, variable, command: `yarn config set -H ${key} ${written}` }
}

/** npm takes the variable in both cases of letters, and expands a tilde in it. */
function movedNpmrc({ environment, home }: UserMachine): string | undefined {
  return (environment.NPM_CONFIG_USERCONFIG || environment.npm_config_userconfig)?.replace(/^~(?=[\\/])/, () => home)
}
