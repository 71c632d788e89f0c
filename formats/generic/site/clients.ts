/**
 * The tools that download from each kind of site. Most know only a variable for it, so `cairn connect` writes the variables into a file of
 * its own, which the user's shells read. It does that whether or not the tool is installed, since a new machine installs the tool that way.
 */
import { shell } from '../../../protocol/format/client-guide.js'
import type { ClientSource, ClientTrust } from '../../../protocol/format/client-setup.js'
import {
  type ClientFile,
  type ClientRepository,
  type ClientSetting,
  only,
  type PackageClient,
} from '../../../protocol/format/package-client.js'
import type { PresetName } from './presets.js'
import { profileRefusal, profileSettings, type SiteVariables, shellFilesOf, variableSettings } from './variables.js'

type ToolOnPlatform = (platform: string) => PackageClient

const NOT_ON_WINDOWS: Record<string, string> = {
  nvm: 'nvm for Windows is another program, which takes a mirror with `nvm node_mirror` and cannot log in',
  brew: 'Homebrew does not run on Windows',
}
const OF_SYSTEM: ClientTrust = { hasSystemStore: true, variable: 'SSL_CERT_FILE' }
const OF_NODE: ClientTrust = { variable: 'NODE_EXTRA_CA_CERTS' }
/** The others run in Java, whose store cannot be read, so only a public authority is certain. */
const TRUST: Record<string, ClientTrust> = {
  nvm: OF_SYSTEM,
  mise: OF_SYSTEM,
  'mise-node': OF_SYSTEM,
  'mise-go': OF_SYSTEM,
  rustup: OF_SYSTEM,
  brew: OF_SYSTEM,
  'node-gyp': OF_NODE,
  playwright: OF_NODE,
  cypress: OF_NODE,
  'uv-python': { variable: 'SSL_CERT_FILE' },
  deno: { variable: 'DENO_CERT' },
}
const DOWNLOADER_FLAG = 'common --experimental_downloader_config='
/** Bazel takes a backslash for an escape, so this line is PowerShell's own. */
const BAZELRC_ON_WINDOWS = `Add-Content "$HOME/.bazelrc" "${DOWNLOADER_FLAG}'$($HOME.Replace('\\', '/'))/.bazel-downloader'"`

const SITE_CLIENTS: Record<PresetName, (repository: ClientRepository) => (PackageClient | ToolOnPlatform)[]> = {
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
  rustup: ({ base, authorized, platform }) => [
    tool(
      'rustup',
      { RUSTUP_DIST_SERVER: authorized(base), RUSTUP_UPDATE_ROOT: `${authorized(base)}/rustup` },
      `${platform === 'win32' ? 'curl -fsSO "$RUSTUP_UPDATE_ROOT/dist/x86_64-pc-windows-msvc/rustup-init.exe" && ./rustup-init.exe -y' : 'curl -fsS "$RUSTUP_UPDATE_ROOT/rustup-init.sh" | sh -s -- -y'}   # on a machine without rustup\nrustup toolchain install stable`,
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

export function siteClients(preset: PresetName, repository: ClientRepository): PackageClient[] {
  return SITE_CLIENTS[preset](repository).map((one) => (typeof one === 'function' ? one(repository.platform) : one))
}

/** The first variable has the address. */
function tool(
  name: string,
  variables: SiteVariables,
  install: string,
  credentials: SiteVariables | false = false,
): ToolOnPlatform {
  const [address = ''] = Object.keys(variables)
  return (platform) => ({
    name,
    settings: [
      ...variableSettings(variables, platform),
      ...variableSettings(credentials || {}, platform).map(
        (setting): ClientSetting => ({ ...setting, isCredential: true }),
      ),
      ...profileSettings(platform),
    ],
    install: shell(install),
    connect: {
      programs: [name],
      isAbsentOnWindows: name in NOT_ON_WINDOWS,
      note: shellFilesOf(platform).note,
      refusal: (machine) => (machine.platform === 'win32' && NOT_ON_WINDOWS[name]) || profileRefusal(machine),
      sources: async (_, { environment }) => {
        // Each tool wraps the token in its own way.
        const token = /cairn_[\w-]+/.exec(
          Object.keys(credentials)
            .map((one) => environment[one])
            .join(' '),
        )?.[0]
        const remedy = `This shell lacks ${address}; open a new one`
        return sourcesIn(environment[address], name).map((one) => ({
          ...one,
          authorization: token && `Bearer ${token}`,
          ...(!environment[address] && { remedy }),
        }))
      },
    },
  })
}

function sourcesIn(value: string | undefined, tool: string): ClientSource[] {
  // mise's replacements have the mirror's addresses as their values.
  const replacements = [...(value ?? '').matchAll(/:\s?"(http[^"]+)"/g)].map(([, address = '']) => address)
  return (replacements.length > 0 ? replacements : [value || 'its own site']).map((address) => ({
    address,
    trust: TRUST[tool] ?? {},
  }))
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
      ...only('run', { file: rc, key: DOWNLOADER_FLAG, value: `${DOWNLOADER_FLAG}"${folder}/downloader"` }),
      ...only('connect', { file: rc, key: DOWNLOADER_FLAG, value: `${DOWNLOADER_FLAG}"${folder}/.bazel-downloader"` }),
      ...only('guide', {
        command:
          repository.platform === 'win32'
            ? BAZELRC_ON_WINDOWS
            : `echo "${DOWNLOADER_FLAG}$HOME/.bazel-downloader" >> ~/.bazelrc`,
      }),
    ],
    install: shell('bazel fetch //...'),
    connect: {
      programs: ['bazel', 'bazelisk'],
      sources: async (_, { home, read }) => {
        const rules = read(`${home}/.bazelrc`).includes(DOWNLOADER_FLAG) ? read(`${home}/.bazel-downloader`) : ''
        return sourcesIn(/ (http\S+)\$1$/m.exec(rules)?.[1], 'bazel')
      },
    },
  }
}
