/** The settings switch off Composer's public repository, where it would otherwise look for every name that is not here. */
import { exactly, SHELL_TOKEN, shell } from '../../protocol/format/client-guide.js'
import type { ClientFile, ClientRepository, PackageClient, ValueSetting } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { withoutReference } from './version.js'

const EXAMPLE = { name: 'your-vendor/your-package', version: '' }
const PUBLIC_REPOSITORY = 'packagist'
const CONFIG: ClientFile = { syntax: 'json', temporary: { name: 'config.json' } }

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, key, host, user, token, isHttp, sendsToken, folder, package: asked = EXAMPLE } = repository
  // Under the name of the public repository, this one would be switched off with it.
  const name = key.split('.')[0] === PUBLIC_REPOSITORY ? `cairn-${key}` : key
  return [
    {
      name: 'Composer',
      settings: [
        { variable: 'COMPOSER_HOME', value: folder },
        { command: "test -f composer.json || echo '{}' > composer.json" },
        setting(['repositories', name], { type: 'composer', url: base }),
        setting(['repositories', PUBLIC_REPOSITORY], false),
        isHttp && setting(['config', 'secure-http'], false),
        sendsToken && { ...setting(['config', 'bearer', host], token, '--global '), isCredential: true },
      ],
      publish: shell(
        'git archive -o package.zip HEAD',
        `curl --fail-with-body -u ${user}:${token} -T package.zip "${base}/package.zip?version=1.0.0"`,
      ),
      install: shell(command`composer require ${exactly({ ...asked, version: withoutReference(asked.version) }, ':')}`),
      ci: shell(`export COMPOSER_AUTH='{"bearer":{"${host}":"'${SHELL_TOKEN}'"}}'`),
    },
  ]
}

/** The command names a setting without the section `config`, and takes the fields of a value as arguments. */
function setting(key: string[], value: string | boolean | Record<string, string>, options = ''): ValueSetting {
  const name = key.slice(key[0] === 'config' ? 1 : 0).join('.')
  const words = typeof value === 'object' ? Object.values(value).join(' ') : value
  return { file: CONFIG, key, value, command: `composer config ${options}${name} ${words}` }
}
