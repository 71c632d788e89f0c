/** Where `cairn connect` writes on each system. Each row names the place in the client's source or manual that says so. */
import assert from 'node:assert/strict'
import { posix, win32 } from 'node:path'
import { describe, it } from 'node:test'
import { environmentOf } from '../../../deploy/client-variables.js'
import { edited } from '../../../deploy/connect/edits.js'
import { setupsOf } from '../../../deploy/connect/setups.js'
import { formats } from '../../../formats/index.js'
import type { SetupTarget, UserMachine } from '../../../protocol/format/client-setup.js'
import { setupTarget, userMachine } from './laptop.js'

type System = 'linux' | 'darwin' | 'win32'
type Surroundings = { variables?: Record<string, string>; existing?: string[]; target?: Partial<SetupTarget> }

const HOMES = { linux: '/home/ann', darwin: '/Users/ann', win32: 'C:\\Users\\Zoë Smith' }
const TARGET = setupTarget({ base: 'https://n.example/repository/all', key: 'all', isPublic: false, token: 'READS' })
const everywhere = (...paths: string[]) => ({ linux: paths, darwin: paths, win32: paths })
const ROAMING = '~/AppData/Roaming'

const PLACES: [program: string, source: string, paths: Record<System, string[]>][] = [
  ['npm', '@npmcli/config, lib/index.js: loadHome', everywhere('~/.npmrc')],
  ['pnpm', '@pnpm/npm-conf, lib/defaults.js: userconfig', everywhere('~/.npmrc')],
  ['bun', 'src/install/PackageManager.rs: init', everywhere('~/.npmrc')],
  ['yarn', 'Yarn 1: getRcPaths; Yarn 4: getHomeFolder', everywhere('~/.npmrc', '~/.yarnrc', '~/.yarnrc.yml')],
  [
    'pip',
    'pip/_internal/configuration.py: get_configuration_files; utils/appdirs.py',
    { ...everywhere('~/.config/pip/pip.conf'), win32: [`${ROAMING}/pip/pip.ini`] },
  ],
  [
    'uv',
    "uv's manual: Configuration files",
    { ...everywhere('~/.config/uv/uv.toml'), win32: [`${ROAMING}/uv/uv.toml`] },
  ],
  [
    'go',
    'cmd/go/internal/cfg/cfg.go: EnvFile; os.UserConfigDir',
    { linux: ['~/.config/go/env'], darwin: ['~/Library/Application Support/go/env'], win32: [`${ROAMING}/go/env`] },
  ],
  ['cargo', "Cargo's book: Configuration", everywhere('~/.cargo/config.toml', '~/.cargo/credentials.toml')],
  ['mvn', "Maven's Settings Reference", everywhere('~/.m2/settings.xml')],
  ['gradle', "Gradle's manual: Initialization Scripts", everywhere('~/.gradle/init.d/cairn-connect.gradle')],
  ['docker', "Docker's reference of the command: Configuration files", everywhere('~/.docker/config.json')],
  [
    'podman',
    'containers/image, pkg/docker/config/config.go: getPathToAuthWithOS; containers-registries.conf(5) on Podman Machine',
    {
      ...everywhere('~/.config/containers/auth.json'),
      linux: ['~/.config/containers/registries.conf.d/00-cairn-connect.conf', '~/.config/containers/auth.json'],
    },
  ],
]

/** The texts by their paths, in which `~` stands for the home and slashes are forward ones. */
async function written(
  program: string,
  platform: System,
  { variables = {}, existing = [], target }: Surroundings = {},
) {
  const setup = (await Promise.all(formats.map(setupsOf))).flat().find(({ programs }) => programs[0] === program)
  const home = HOMES[platform]
  const short = (path: string): string =>
    (platform === 'win32' ? win32 : posix).normalize(path).replace(home, '~').replaceAll('\\', '/')
  const machine: UserMachine = userMachine({
    home,
    platform,
    configHome: variables.XDG_CONFIG_HOME ?? `${home}/.config`,
    environment: variables,
    exists: (path) => existing.includes(short(path)),
  })
  const mirroredSite =
    setup?.preset === undefined ? undefined : { preset: setup.preset, addresses: ['https://a.example/'] }
  const files = setup?.files({ ...TARGET, mirroredSite, ...target }, machine) ?? assert.fail(program)
  return Object.fromEntries(files.map(({ path, syntax, entries }) => [short(path), edited('', syntax, entries).after]))
}

const pathsOf = async (...args: Parameters<typeof written>) => Object.keys(await written(...args))

describe('the settings files of clients', () => {
  for (const [program, source, paths] of PLACES)
    it(`${program} is set up in its own files on Linux, macOS and Windows (${source})`, async () => {
      for (const system of ['linux', 'darwin', 'win32'] as const)
        assert.deepEqual(await pathsOf(program, system), paths[system], system)
    })

  it('the table has every client that is looked for on the PATH', async () => {
    const all = (await Promise.all(formats.map(setupsOf))).flat().filter(({ preset }) => preset === undefined)
    assert.deepEqual(all.map(({ programs }) => programs[0]).sort(), PLACES.map(([program]) => program).sort())
  })

  it('variables and older files move the settings only where the client follows them', async () => {
    const [xdg, moved] = [{ XDG_CONFIG_HOME: '/xdg' }, { APPDATA: '\\\\server\\ann', XDG_CONFIG_HOME: 'D:\\xdg' }]
    const library = '~/Library/Application Support/pip'
    const cases: [string, System, Surroundings, string][] = [
      ['npm', 'win32', { variables: { HOME: 'H:\\' } }, 'H:/.npmrc'],
      ['pnpm', 'win32', { variables: { HOME: 'H:\\' } }, '~/.npmrc'],
      ['npm', 'win32', { variables: { HOMEDRIVE: 'U:', HOMEPATH: '\\' } }, '~/.npmrc'],
      ['pnpm', 'win32', { variables: { NPM_CONFIG_USERCONFIG: '~\\my.npmrc' } }, '~/my.npmrc'],
      ['pip', 'win32', { variables: moved }, '//server/ann/pip/pip.ini'],
      ['uv', 'win32', { variables: moved }, '//server/ann/uv/uv.toml'],
      ['go', 'win32', { variables: moved }, '//server/ann/go/env'],
      ['pip', 'win32', { existing: ['~/pip/pip.ini'] }, '~/pip/pip.ini'],
      ['pip', 'darwin', { variables: xdg }, '~/.config/pip/pip.conf'],
      ['pip', 'darwin', { existing: [library] }, `${library}/pip.conf`],
      ['pip', 'linux', { variables: xdg, existing: [library] }, '/xdg/pip/pip.conf'],
      ['uv', 'darwin', { variables: xdg }, '/xdg/uv/uv.toml'],
      ['podman', 'darwin', { variables: xdg }, '~/.config/containers/auth.json'],
    ]
    for (const [program, system, surroundings, path] of cases)
      assert.deepEqual(await pathsOf(program, system, surroundings), [path], `${program} on ${system}`)
  })

  it('Podman outside Linux is refused if it gets no log-in, because its mirrors lie in its virtual machine', () =>
    assert.rejects(written('podman', 'darwin', { target: { token: undefined } }), /in its virtual machine/))

  it('paths in files have forward slashes on Windows, and stay together if they have spaces', async () => {
    const { '~/.bazelrc': rc } = await written('bazel', 'win32')
    assert.equal(rc, 'common --experimental_downloader_config="C:/Users/Zoë Smith/.bazel-downloader"\n')
    const maven = formats.find(({ name }) => name === 'maven') ?? assert.fail()
    const { variables } = environmentOf(maven, { ...TARGET, folder: `${HOMES.win32}\\t`, platform: 'win32' }) ?? {}
    assert.equal(variables?.MAVEN_ARGS, '-s "C:/Users/Zoë Smith/t/settings.xml"')
  })

  it("clients with their own list of authorities get the machine's, but only if the node needs that", async () => {
    const target = { authorities: `${HOMES.win32}\\AppData\\Roaming\\cairn\\authorities.pem` }
    const path = 'C:/Users/Zoë Smith/AppData/Roaming/cairn/authorities.pem'
    const lines = {
      npm: `cafile=${path}`,
      yarn: `httpsCaFilePath: "${path}"`,
      pip: `cert = ${ROAMING}/cairn/authorities.pem`,
      uv: 'native-tls = true',
    }
    for (const [program, line] of Object.entries(lines))
      for (const isNeeded of [true, false]) {
        const files = await written(program, 'win32', isNeeded ? { target } : {})
        assert.equal(Object.values(files).join('\n').split('\n').includes(line), isNeeded, program)
      }
  })
})

describe('the variables of tools that download from sites', () => {
  it("are read by the zsh of a new Mac, which has none of zsh's files", async () => {
    assert.deepEqual(await pathsOf('rustup', 'darwin'), ['~/.config/cairn/variables.sh', '~/.profile', '~/.zshenv'])
  })

  it('stand in a script of PowerShell, which the profiles in a moved folder Documents read', async () => {
    const documents = '~/OneDrive - Firma/Dokumente'
    const modules = [`${HOMES.win32}\\OneDrive - Firma\\Dokumente\\PowerShell`, 'C:\\Program Files\\PowerShell']
    const files = await written('deno', 'win32', {
      variables: { PSMODULEPATH: modules.map((folder) => `${folder}\\Modules`).join(';') },
      existing: [`${documents}/WindowsPowerShell/Microsoft.PowerShell_profile.ps1`],
    })
    const reading = 'if (Test-Path "$env:APPDATA\\cairn\\variables.ps1") { . "$env:APPDATA\\cairn\\variables.ps1" }\n'
    assert.deepEqual(files, {
      [`${ROAMING}/cairn/variables.ps1`]: `$env:JSR_URL = '${TARGET.base}/'\n$env:DENO_AUTH_TOKENS = "READS@n.example$(if ($env:DENO_AUTH_TOKENS) { ';' + $env:DENO_AUTH_TOKENS })"\n`,
      [`${documents}/PowerShell/profile.ps1`]: reading,
      [`${documents}/WindowsPowerShell/Microsoft.PowerShell_profile.ps1`]: reading,
    })
  })

  it('are renewed by a scheduled task, which does not know where the profiles are', async () => {
    const existing = [`${ROAMING}/cairn/variables.ps1`]
    assert.deepEqual(await pathsOf('rustup', 'win32', { existing }), existing)
  })

  it('are refused on Windows if no profile would read them, or if the tool does not exist there', async () => {
    const variables = {
      PSMODULEPATH: 'C:\\Program Files\\PowerShell\\Modules;C:\\Program Files\\WindowsPowerShell\\Modules',
    }
    await assert.rejects(written('rustup', 'win32', { variables }), /PowerShell has no profile/)
    await assert.rejects(
      written('nvm', 'win32', { existing: ['~/Documents/PowerShell/profile.ps1'] }),
      /another program/,
    )
  })
})
