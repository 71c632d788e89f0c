/** For conan, the repository becomes a remote of its name. Under `cairn run` it is the only one, in a home of its own. */
import { shell } from '../../protocol/format/client-guide.js'
import type { ClientRepository, PackageClient } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { CONFIGURATION, PROFILE } from './home.js'

const ANY_RECIPE = { name: 'your-package', version: '1.0' }

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, key, user, token, folder, package: asked = ANY_RECIPE } = repository
  const [recipe = '', owner, channel = '_'] = asked.name.split('/')
  const reference = `${recipe}/${asked.version}${owner === undefined ? '' : `@${owner}/${channel}`}`
  return [
    {
      name: 'conan',
      settings: [
        { variable: 'CONAN_HOME', value: folder },
        { file: { temporary: { name: 'global.conf' } }, value: CONFIGURATION },
        { file: { temporary: { name: 'profiles/default' } }, value: PROFILE },
        {
          file: { syntax: 'json', temporary: { name: 'remotes.json' } },
          key: 'remotes',
          value: [{ name: key, url: base, verify_ssl: true }],
          command: `conan remote add ${key} ${base} --force`,
        },
        { variable: 'CONAN_LOGIN_USERNAME', value: user, isCredential: true, inCi: true },
        {
          variable: 'CONAN_PASSWORD',
          value: token,
          command: `conan remote login ${key} ${user} -p ${token}`,
          isCredential: true,
          inCi: true,
        },
      ],
      install: shell(command`conan install --requires ${reference} -r ${key} --build missing`),
      publish: shell(`conan upload ${ANY_RECIPE.name} -r ${key} --confirm`),
    },
  ]
}
