/** Poetry and PDM take their sources from each project, so `cairn run` and `cairn connect` set up only pip and uv. */
import { ANY_PACKAGE, exactly, shell } from '../../protocol/format/client-guide.js'
import type { UserMachine } from '../../protocol/format/client-setup.js'
import {
  type ClientFile,
  type ClientRepository,
  type ClientSetting,
  destinationsOf,
  only,
  type PackageClient,
  type PublishDestination,
  type ValueSetting,
} from '../../protocol/format/package-client.js'
import { pathOf } from '../../protocol/format/settings-place.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { USER, UV_TOML, uvPublishSettings, uvTravelSettings } from './uv-settings.js'

const IN_LIBRARY = 'Library/Application Support/pip'
const PIP_CONF: ClientFile = {
  syntax: 'python-ini',
  places: [{ path: '$PIP_CONFIG_FILE', ifExists: true }, ownPipConf],
}
const PYPIRC: ClientFile = { syntax: 'python-ini', places: ['~/.pypirc'] }

export function packageClients(repository: ClientRepository): PackageClient[] {
  const {
    base,
    host,
    hostname,
    token,
    isHttp,
    authorized,
    authorities,
    folder,
    package: asked = ANY_PACKAGE,
  } = repository
  const simple = `${base}/simple/`
  const index = authorized(simple, USER)
  const legacy = `${base}/legacy/`
  // pip ignores an index over plain http unless the index is on the same machine or listed as a trusted host.
  const needsTrust = isHttp && !/^(?:localhost|127\.[\d.]+|\[::1\])$/.test(hostname)
  const pipIndex = (section: string): ValueSetting => ({ file: PIP_CONF, key: [section, 'index-url'], value: index })
  const logIn = (line: string): ClientSetting => ({ command: line, isCredential: true })
  const destinations = destinationsOf(repository)
  const [first] = destinations
  const spec = command`${exactly(asked, '==')}`
  return [
    {
      name: 'pip',
      settings: [
        { ...pipIndex('global'), variable: 'PIP_INDEX_URL', inCi: true },
        // pip caches over plain http only from a trusted host, so the commands list this machine, too.
        isHttp && {
          file: PIP_CONF,
          key: ['global', 'trusted-host'],
          value: [host],
          variable: 'PIP_TRUSTED_HOST',
          ...(needsTrust && { inCi: true }),
        },
        // pip before 24.2 does not know the system's store. It reads this file in the system's code page, so the user's name is left out.
        authorities !== undefined && {
          file: PIP_CONF,
          key: ['global', 'cert'],
          value: authorities.startsWith(`${folder}/`) ? `~${authorities.slice(folder.length)}` : authorities,
          ifAbsent: true,
        },
        // The section of a command overrides the global one.
        ...['install', 'download', 'wheel'].map((name): ValueSetting => ({ ...pipIndex(name), ifPresent: true })),
        ...twineSettings(destinations),
      ],
      install: shell(`pip install --index-url ${index}${needsTrust ? ` --trusted-host ${host}` : ''} ${spec}`),
      publish: shell(`twine upload --repository-url ${legacy} -u ${USER} -p ${token} dist/*`),
      connect: {
        programs: ['pip', 'pip3'],
        downloadEnding: '.whl',
        publishes: 'separately',
        ...(first && { note: `Publish with \`twine upload --repository ${first.key} dist/*\`.` }),
        sources: async (...given) => (await import('./sources.js')).pipSources(...given),
      },
    },
    {
      name: 'uv',
      settings: [
        { file: UV_TOML, key: ['index default=true', 'url'], value: index, variable: 'UV_DEFAULT_INDEX', inCi: true },
        // Newer versions call it system-certs, but older ones refuse a file with that name.
        authorities !== undefined && { file: UV_TOML, key: 'native-tls', value: true },
        // Under `cairn run`, uv would send this token to wherever a build publishes.
        ...only('guide', { variable: 'UV_PUBLISH_TOKEN', value: token, isCredential: true, inCi: true }),
        ...uvPublishSettings(destinations, repository),
        ...uvTravelSettings(repository),
      ],
      install: shell(`uv pip install --default-index ${index} ${spec}`),
      publish: shell(`uv publish --publish-url ${legacy} --token ${token}`),
      connect: {
        programs: ['uv'],
        downloadEnding: '.whl',
        publishes: 'separately',
        sources: async (...given) => (await import('./sources.js')).uvSources(...given),
      },
    },
    {
      name: 'Poetry',
      settings: [
        { command: `poetry source add cairn ${simple}` },
        { command: `poetry config repositories.cairn-upload ${legacy}` },
        ...['cairn', 'cairn-upload'].map((name) => logIn(`poetry config http-basic.${name} ${USER} ${token}`)),
      ],
      install: shell(`poetry add --source cairn ${spec}`),
      publish: shell('poetry publish --build --repository cairn-upload'),
    },
    {
      name: 'PDM',
      settings: [
        { command: `pdm config pypi.url ${simple}` },
        { command: `pdm config repository.cairn.url ${legacy}` },
        ...['pypi', 'repository.cairn'].map((name) =>
          logIn(`pdm config ${name}.username ${USER} && pdm config ${name}.password ${token}`),
        ),
      ],
      install: shell(`pdm add ${spec}`),
      publish: shell('pdm publish --repository cairn'),
    },
    { name: 'Hatch', publish: shell(`hatch publish --repo ${legacy} --user ${USER} --auth ${token}`) },
    {
      name: 'Flit',
      publish: shell(`FLIT_INDEX_URL=${legacy} FLIT_USERNAME=${USER} FLIT_PASSWORD=${token} flit publish`),
    },
  ]
}

/** twine reads only the sections that `index-servers` lists. Without that entry it reads the first two, so those stay. */
function twineSettings(destinations: readonly PublishDestination[]): ValueSetting[] {
  if (destinations.length === 0) return []
  const names = [...new Set(['pypi', 'testpypi', ...destinations.map(({ key }) => key)])]
  return [
    { file: PYPIRC, key: ['distutils', 'index-servers'], value: names },
    ...destinations.flatMap(({ key, base, token }) =>
      Object.entries({ repository: `${base}/legacy/`, username: USER, password: token }).map(([field, value]) => ({
        file: PYPIRC,
        key: [key, field],
        value,
      })),
    ),
  ]
}

/** A new file would hide the settings of the old one. On macOS, pip ignores XDG_CONFIG_HOME, and uses the system's folder if that exists. */
function ownPipConf(machine: UserMachine): string {
  const onMac = machine.exists(`${machine.home}/${IN_LIBRARY}`) ? `~/${IN_LIBRARY}` : '~/.config/pip'
  const [usual, old] =
    machine.platform === 'win32'
      ? ['$APPDATA/pip/pip.ini', '~/pip/pip.ini']
      : [`${machine.platform === 'darwin' ? onMac : '$XDG_CONFIG_HOME/pip'}/pip.conf`, '~/.pip/pip.conf']
  return pathOf({ places: [{ path: usual, ifExists: true }, { path: old, ifExists: true }, usual] }, machine)
}
