/**
 * The tools that download from each kind of site. Most know only a variable for it, so `cairn connect` writes the variables into a file of
 * its own, which the user's shells read. It does that whether or not the tool is installed, since a new machine installs the tool that way.
 */
import { shell } from '../../../protocol/format/client-guide.js'
import {
  type ClientFile,
  type ClientRepository,
  type ClientSetting,
  type ConnectSupport,
  only,
  type PackageClient,
} from '../../../protocol/format/package-client.js'
import { command } from '../../../protocol/runtime/shell-command.js'
import type { PresetName } from './presets.js'

type Variables = Record<string, string>

const VARIABLES: ClientFile = { syntax: 'lines', places: ['$XDG_CONFIG_HOME/cairn/variables.sh'] }
const IN_SHELL = `"\${XDG_CONFIG_HOME:-$HOME/.config}/cairn/variables.sh"`
const READ_VARIABLES = `[ ! -r ${IN_SHELL} ] || . ${IN_SHELL}`
const existing = (...paths: string[]) => paths.map((path) => ({ path, ifExists: true as const }))
/** What a login shell reads, what other shells of bash read, and what zsh reads. A machine without one of the latter gets the line once. */
const PROFILES: readonly ClientFile[] = [
  [],
  existing('~/.bashrc'),
  existing('$ZDOTDIR/.zshenv', '$ZDOTDIR/.zshrc', '~/.zshenv', '~/.zshrc'),
].map((own) => ({ syntax: 'lines', places: [...own, ...existing('~/.bash_profile', '~/.bash_login'), '~/.profile'] }))
/** Variables with the credentials of several servers, of which the user's own must stay. */
const SEPARATORS: Variables = { DENO_AUTH_TOKENS: ';' }
const DOWNLOADER_FLAG = 'common --experimental_downloader_config='

export const SITE_CLIENTS: Record<PresetName, (repository: ClientRepository) => PackageClient[]> = {
  node: ({ base, authorized, token, sendsToken, isPublic }) => [
    // nvm refuses an address with credentials. It sends its header to the site of io.js as well, so that site is replaced, too.
    tool(
      'nvm',
      { NVM_NODEJS_ORG_MIRROR: base },
      'nvm install --lts',
      sendsToken && { NVM_AUTH_HEADER: `Bearer ${token}`, NVM_IOJS_ORG_MIRROR: `${base}/iojs` },
    ),
    tool('mise-node', { MISE_NODE_MIRROR_URL: `${authorized(base)}/` }, 'mise use node@lts'),
    // node-gyp 12 fails at an address with credentials, and has no other way to log in.
    ...(isPublic ? [tool('node-gyp', { NODEJS_ORG_MIRROR: base }, 'npm rebuild')] : []),
  ],
  rustup: ({ base, authorized }) => [
    tool(
      'rustup',
      { RUSTUP_DIST_SERVER: authorized(base), RUSTUP_UPDATE_ROOT: `${authorized(base)}/rustup` },
      'curl -fsS "$RUSTUP_UPDATE_ROOT/rustup-init.sh" | sh -s -- -y   # on a machine without rustup\nrustup toolchain install stable',
    ),
  ],
  'uv-python': ({ base, authorized }) => [
    tool('uv-python', { UV_PYTHON_INSTALL_MIRROR: authorized(base) }, 'uv python install'),
  ],
  go: ({ base, authorized }) => [tool('mise-go', { MISE_GO_DOWNLOAD_MIRROR: authorized(base) }, 'mise use go@1.26.0')],
  // The wrapper takes its address from the project alone.
  gradle: ({ base, user, token, sendsToken }) => [
    {
      name: 'gradlew',
      settings: [
        {
          file: { name: 'gradle/wrapper/gradle-wrapper.properties', syntax: 'ini' },
          key: 'distributionUrl',
          value: `${base}/distributions/gradle-9.3.1-bin.zip`,
        },
        sendsToken && {
          file: { name: '~/.gradle/gradle.properties' },
          value: `systemProp.gradle.wrapperUser=${user}\nsystemProp.gradle.wrapperPassword=${token}`,
          isCredential: true,
        },
      ],
      install: shell('./gradlew build'),
    },
  ],
  maven: ({ base, user, token, sendsToken }) => [
    tool('mvnw', { MVNW_REPOURL: base }, './mvnw verify', sendsToken && { MVNW_USERNAME: user, MVNW_PASSWORD: token }),
  ],
  playwright: ({ base, authorized }) => [
    tool('playwright', { PLAYWRIGHT_DOWNLOAD_HOST: authorized(base) }, 'npx playwright install'),
  ],
  cypress: ({ base, authorized }) => [
    tool('cypress', { CYPRESS_DOWNLOAD_MIRROR: authorized(base) }, 'npx cypress install'),
  ],
  forge: (repository) => {
    const replacements = mirrored(repository).map(([address, here]) => [address, repository.authorized(here)])
    return [tool('mise', { MISE_URL_REPLACEMENTS: JSON.stringify(Object.fromEntries(replacements)) }, 'mise install')]
  },
  jsr: ({ base, host, token, sendsToken }) => [
    tool(
      'deno',
      { JSR_URL: `${base}/` },
      'deno add jsr:@scope/package',
      sendsToken && { DENO_AUTH_TOKENS: `${token}@${host}` },
    ),
  ],
  bazel: (repository) => [bazel(repository)],
  homebrew: ({ base, authorized }) => [tool('brew', { HOMEBREW_API_DOMAIN: authorized(base) }, 'brew install jq')],
}

/** The first variable has the address. */
function tool(
  name: string,
  variables: Variables,
  install: string,
  credentials: Variables | false = false,
): PackageClient {
  const [address = ''] = Object.keys(variables)
  return {
    name,
    settings: [
      ...settingsFor(variables),
      ...settingsFor(credentials || {}).map((setting): ClientSetting => ({ ...setting, isCredential: true })),
      ...only('connect', ...PROFILES.map((file) => ({ file, key: READ_VARIABLES, value: READ_VARIABLES }))),
    ],
    install: shell(install),
    connect: {
      programs: [name],
      note: 'New shells have these variables. Type `. ~/.config/cairn/variables.sh` in those that are open.',
      sources: async (_, { environment }) => addressesIn(environment[address]),
    },
  }
}

function settingsFor(variables: Variables): ClientSetting[] {
  return Object.entries(variables).flatMap(([variable, value]): ClientSetting[] => {
    const separator = SEPARATORS[variable]
    const others = separator ? `"\${${variable}:+${separator}$${variable}}"` : ''
    const line = `export ${variable}=${command`${value}`}${others}`
    return [
      { variable, value, command: line, ...(separator && { separator }) },
      ...only('connect', { file: VARIABLES, key: `export ${variable}=`, value: line }),
    ]
  })
}

function addressesIn(value: string | undefined): Awaited<ReturnType<ConnectSupport['sources']>> {
  // mise's replacements have the mirror's addresses as their values.
  const replacements = [...(value ?? '').matchAll(/:\s?"(http[^"]+)"/g)].map(([, address = '']) => address)
  return (replacements.length > 0 ? replacements : [value || 'its own site']).map((address) => ({ address }))
}

/** Each address at an upstream, with its place in the repository. */
function mirrored({ base, mirroredSite }: ClientRepository): [address: string, here: string][] {
  return (mirroredSite?.addresses ?? []).map((address) => [address, `${base}/${address.replace(/^https?:\/\//, '')}`])
}

/** Bazel's patterns match an address without its scheme. It sends the credentials of a rewritten address as a header. */
function bazel(repository: ClientRepository): PackageClient {
  const { folder, authorized } = repository
  const rewrites = mirrored(repository).map(([address, here]) => {
    const pattern = address.replace(/^https?:\/\//, '').replace(/[^\w/:-]/g, '\\$&')
    return `rewrite ${pattern}(.*) ${authorized(here)}$1`
  })
  const downloader: ClientFile = {
    name: '~/.bazel-downloader',
    places: ['~/.bazel-downloader'],
    temporary: { name: 'downloader' },
  }
  const rc: ClientFile = {
    syntax: 'lines',
    name: '~/.bazelrc',
    places: ['~/.bazelrc'],
    temporary: { name: 'bazelrc', variable: 'BAZELRC' },
  }
  return {
    name: 'bazel',
    settings: [
      { file: downloader, value: rewrites.join('\n') },
      ...only('run', { file: rc, key: DOWNLOADER_FLAG, value: `${DOWNLOADER_FLAG}${folder}/downloader` }),
      ...only('connect', { file: rc, key: DOWNLOADER_FLAG, value: `${DOWNLOADER_FLAG}"${folder}/.bazel-downloader"` }),
      ...only('guide', { command: `echo "${DOWNLOADER_FLAG}$HOME/.bazel-downloader" >> ~/.bazelrc` }),
    ],
    install: shell('bazel fetch //...'),
    connect: {
      programs: ['bazel', 'bazelisk'],
      sources: async (_, { home, read }) => {
        const rules = read(`${home}/.bazelrc`).includes(DOWNLOADER_FLAG) ? read(`${home}/.bazel-downloader`) : ''
        return addressesIn(/ (http\S+)\$1$/m.exec(rules)?.[1])
      },
    },
  }
}
