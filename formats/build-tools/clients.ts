/**
 * The settings that point each build tool at a cache, described like those of package clients (protocol/format/package-client.ts).
 * `cairn connect --cache` and `cairn run --cache` both follow from them.
 */
import {
  type ClientFile,
  type ClientRepository,
  type ConfiguredClient,
  only,
} from '../../protocol/format/package-client.js'
import {
  profileRefusal,
  profileSettings,
  type SiteVariables,
  shellFilesOf,
  variableSettings,
} from '../generic/site/variables.js'
import { GO_ENV, goEnvRefusal } from '../go/clients.js'

/** A cache, as the tools reach it. `base` is the address below which each tool has its own. */
export interface ClientCache extends ClientRepository {
  /** The server keeps what the holder of the token uploads. Otherwise the tools are told to upload nothing, if they can be. */
  mayWrite: boolean
  /** The words that start this program. */
  program: readonly string[]
}

/** Each is named after its program. A file that several share shows the note of the last one. */
const TOOLS = { gradle, bazel, ccache, turbo, nx, sccache, go }
export const BUILD_TOOL_PROGRAMS = Object.keys(TOOLS)

export function buildTools(cache: ClientCache): (ConfiguredClient & { name: string })[] {
  return Object.entries(TOOLS).map(([name, describe]) => ({ name, ...describe(cache) }))
}

/** No variable can name an init script. So `cairn run` leaves one in Gradle's folder, which does nothing without its variables. */
function gradle({ base, user, token, sendsToken, mayWrite }: ClientCache): ConfiguredClient {
  const script = (name: string): ClientFile => ({
    places: ['$GRADLE_USER_HOME', '~/.gradle'].map((home) => `${home}/init.d/${name}.gradle`),
  })
  const values = { url: `${base}/gradle/`, user, token: sendsToken ? token : '', push: String(mayWrite) }
  const variableOf = (name: string): string => `GRADLE_CAIRN_CACHE_${name.toUpperCase()}`
  const text = (head: string, expression: (name: string, value: string) => string): string => `// ${head}
def cairn = [${Object.entries(values).map(([name, value]) => `\n  ${name}: ${expression(name, value)}`)}\n]
if (cairn.url) {
  startParameter.buildCacheEnabled = true
  settingsEvaluated { settings ->
    settings.buildCache.remote(HttpBuildCache) { cache ->
      cache.url = new URI(cairn.url)
      cache.enabled = true
      cache.push = cairn.push == 'true'
      if (cache.hasProperty('allowInsecureProtocol')) cache.allowInsecureProtocol = cairn.url.startsWith('http:')
      cache.credentials.username = cairn.token ? cairn.user : null
      cache.credentials.password = cairn.token ?: null
    }
  }
}`
  const forRun = 'Written by `cairn run --cache`. It does nothing in other builds, and may be removed.'
  const forGood = 'Written by `cairn connect --cache`, and removed by `cairn connect --no-cache`.'
  return {
    // Gradle runs its scripts in the order of their names, so that of `cairn run` counts.
    settings: [
      ...only('connect', { file: script('cairn-cache'), value: text(forGood, (_, value) => `'${value}'`) }),
      ...only(
        'run',
        { file: script('cairn-run-cache'), value: text(forRun, (name) => `System.getenv('${variableOf(name)}')`) },
        ...Object.entries(values).map(([name, value]) => ({ variable: variableOf(name), value })),
      ),
    ],
  }
}

/** The token stands in the address, because `--remote_header` would also go to a project's remote executor. */
function bazel({ base, authorized, mayWrite, folder }: ClientCache): ConfiguredClient {
  const own: ClientFile = { places: ['~/.bazel-cairn-cache'], temporary: { name: 'bazelrc' } }
  const imported = `try-import "${folder}/.bazel-cairn-cache"`
  return {
    settings: [
      { file: own, value: `build --remote_cache=${authorized(base)}/bazel` },
      { file: own, value: `build --remote_upload_local_results=${mayWrite}` },
      ...only('connect', { file: { syntax: 'lines', places: ['~/.bazelrc'] }, key: imported, value: imported }),
      ...only('run', { variable: 'BAZELRC', value: `${folder}/bazelrc`, separator: ',' }),
    ],
  }
}

function ccache({ base, authorized, isHttp, mayWrite }: ClientCache): ConfiguredClient {
  const file: ClientFile = {
    syntax: 'ini',
    places: [
      '$CCACHE_CONFIGPATH',
      '$CCACHE_DIR/ccache.conf',
      ({ home, exists }) => (exists(`${home}/.ccache`) ? `${home}/.ccache/ccache.conf` : undefined),
      { os: 'win32', path: '$LOCALAPPDATA/ccache/ccache.conf' },
      ({ platform, environment, home }) =>
        platform === 'darwin' && !environment.XDG_CONFIG_HOME
          ? `${home}/Library/Preferences/ccache/ccache.conf`
          : undefined,
      '$XDG_CONFIG_HOME/ccache/ccache.conf',
    ],
  }
  const value = `${authorized(base)}/ccache${mayWrite ? '' : '|read-only'}`
  return {
    settings: [{ variable: 'CCACHE_REMOTE_STORAGE', file, key: 'remote_storage', value }],
    connect: { refusal: () => (isHttp ? undefined : 'It has no https of its own; `cairn run --cache` gives it that') },
  }
}

function sccache({ base, token, sendsToken, folder, platform }: ClientCache): ConfiguredClient {
  const variables = { SCCACHE_WEBDAV_ENDPOINT: `${base}/sccache`, ...(sendsToken && { SCCACHE_WEBDAV_TOKEN: token }) }
  // Its server keeps the settings with which it was started, and serves every account on its usual port. So each job gets its own.
  const server = only('run', platform !== 'win32' && { variable: 'SCCACHE_SERVER_UDS', value: `${folder}/sccache` })
  const { settings, connect } = byVariables(variables, platform)
  const offline = 'sccache does not start while the node cannot be reached, unless you unset SCCACHE_WEBDAV_ENDPOINT.'
  return { settings: [...settings, ...server], connect: { ...connect, note: `${connect.note} ${offline}` } }
}

function turbo({ base, key, token, sendsToken, platform }: ClientCache): ConfiguredClient {
  if (!sendsToken) return { connect: { refusal: () => 'It uses a cache only with a token' } }
  const variables = { TURBO_API: `${base}/turborepo`, TURBO_TEAM: key, TURBO_TOKEN: token }
  return byVariables(variables, platform)
}

function nx({ base, token, sendsToken, platform }: ClientCache): ConfiguredClient {
  const credentials = sendsToken && { NX_SELF_HOSTED_REMOTE_CACHE_ACCESS_TOKEN: token }
  return byVariables({ NX_SELF_HOSTED_REMOTE_CACHE_SERVER: `${base}/nx`, ...credentials }, platform)
}

function go({ site, key, token, sendsToken, program }: ClientCache): ConfiguredClient {
  // go knows quotation marks around a word, but no escapes.
  const quoted = (word: string): string =>
    /^[^\s'"]+$/.test(word) ? word : word.includes('"') ? `'${word}'` : `"${word}"`
  const value = [...program, 'cache', 'go', key, '--url', site].map(quoted).join(' ')
  return {
    settings: [
      { variable: 'GOCACHEPROG', file: GO_ENV, key: 'GOCACHEPROG', value },
      // The login of a job is stored under another address than that of the relay.
      ...only('run', sendsToken && { variable: 'CAIRN_TOKEN', value: token }, {
        variable: 'CAIRN_TOKEN_FILE',
        value: '',
      }),
    ],
    connect: {
      refusal: goEnvRefusal,
      note: 'go now needs this program for every build. Run `cairn connect` again if you move it or Node.js.',
    },
  }
}

function byVariables(variables: SiteVariables, platform: string) {
  return {
    settings: [...variableSettings(variables, platform), ...profileSettings(platform)],
    connect: { refusal: profileRefusal, note: shellFilesOf(platform).note },
  }
}
