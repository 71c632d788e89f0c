/** Bundler has no command that publishes, so its users publish with gem. */
import { shell } from '../../protocol/format/client-guide.js'
import type { ClientRepository, ClientSetting, PackageClient } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'

const ANY_GEM = { name: 'your-gem', version: '' }
const API_KEY = 'GEM_HOST_API_KEY'

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, user, token, sendsToken, authorized, package: asked = ANY_GEM } = repository
  const { name, version } = asked
  const exact = version && command` --version ${version}`
  const url = `${base}/`
  const source = authorized(url)
  const publishing: ClientSetting[] = [
    { variable: 'RUBYGEMS_HOST', value: base },
    { variable: API_KEY, value: token, isCredential: true, inCi: true },
  ]
  const publish = shell(`${API_KEY}=${token} gem push your-gem-1.0.0.gem --host ${base}`)
  return [
    {
      name: 'gem',
      settings: [
        { file: { temporary: { name: 'gemrc', variable: 'GEMRC' } }, value: `:sources:\n- ${source}` },
        ...publishing,
      ],
      install: shell(`${command`gem install ${name}`}${exact} --clear-sources --source ${source}`),
      publish,
    },
    {
      name: 'Bundler',
      settings: [
        { file: { name: 'Gemfile' }, value: `source "${url}"` },
        // Bundler reads all sources of a Gemfile from here.
        { variable: 'BUNDLE_MIRROR__ALL', value: source },
        sendsToken && { command: `bundle config set --global ${url} ${user}:${token}`, isCredential: true },
        ...publishing,
      ],
      install: shell(`${command`bundle add ${name}`}${exact}`),
      publish,
      installOnce: shell(`${command`bundle add ${name}`}${exact} --source ${url}`),
    },
  ]
}
