/**
 * For the go command, the repository becomes the only proxy, since a fallback would fetch the modules that the repository withholds. The
 * exception is the guide of a local repository, which has no public modules: its lines keep the proxies that were set before.
 */
import { shell } from '../../protocol/format/client-guide.js'
import type { UserMachine } from '../../protocol/format/client-setup.js'
import {
  type ClientFile,
  type ClientRepository,
  only,
  type PackageClient,
} from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'

const ANY_MODULE = { name: 'example.com/your/module', version: 'v1.0.0' }
const PROXY = 'GOPROXY'
/** The file that `go env -w` writes. */
export const GO_ENV: ClientFile = {
  syntax: 'ini',
  places: [
    '$GOENV',
    { os: 'darwin', path: '~/Library/Application Support/go/env' },
    { os: 'win32', path: '$APPDATA/go/env' },
    '$XDG_CONFIG_HOME/go/env',
  ],
}

export function goEnvRefusal({ environment }: UserMachine): string | undefined {
  return environment.GOENV === 'off' ? 'GOENV=off keeps go from reading its settings' : undefined
}

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, hostname, user, token, isHttp, isPublic, isLocal, authorized, package: asked = ANY_MODULE } = repository
  const { name, version } = ANY_MODULE
  const get = command`go get ${`${asked.name}@${asked.version}`}`
  // go refuses an address with credentials unless it has https.
  const proxy = isHttp ? base : authorized(base)
  const fallback = isLocal ? `,$(go env ${PROXY})` : ''
  return [
    {
      name: 'go',
      settings: [
        { variable: PROXY, file: GO_ENV, key: PROXY, value: proxy, command: `go env -w ${PROXY}=${base}${fallback}` },
        { command: 'go env -w GONOSUMDB=example.com   # your own modules are in no public checksum database' },
        ...only('guide', { variable: PROXY, value: proxy + fallback, inCi: true }),
        // `cairn connect` does not write this entry, which hands the token to other programs, and to every port of the host.
        !isPublic && {
          file: { name: repository.platform === 'win32' ? '~/_netrc' : '~/.netrc' },
          value: `machine ${hostname} login ${user} password ${token}`,
          isCredential: true,
        },
      ],
      install: shell(get),
      publish: shell(
        '# a tag, from its repository (capital letters in the address: "!" and the small letter)',
        "echo '* -export-ignore -export-subst' >> .git/info/attributes   # once per clone: the go command takes every file as it is",
        `git -c core.autocrlf=input archive -o module.zip --prefix=${name}@${version}/ ${version}`,
        `curl -u ${user}:${token} -T module.zip ${base}/${name}/@v/${version}.zip`,
      ),
      installOnce: shell(`${command`${PROXY}=${base}`}${fallback} ${command`GONOSUMDB=${asked.name}`} ${get}`),
      connect: {
        programs: ['go'],
        downloadEnding: '.zip',
        refusal: (machine) => {
          if (isHttp && !isPublic) return 'The repository is private, and go sends credentials only over https'
          return goEnvRefusal(machine)
        },
        note: `List your own modules in GONOSUMDB.${proxy === base ? '' : ' The output of `go env` will contain your token.'}`,
        sources: async (ask) => (await import('./sources.js')).goSources(ask),
      },
    },
  ]
}
