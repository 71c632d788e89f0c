/**
 * Both clients read the same configuration. Its `host` block replaces discovery, so source addresses need not name the repository, and it
 * also works over plain HTTP and below a path. Clients accept a network mirror only over HTTPS.
 */
import { type InstalledPackage, linesOf, SHELL_TOKEN, shell } from '../../protocol/format/client-guide.js'
import {
  type ClientFile,
  type ClientRepository,
  type ClientSetting,
  only,
  type PackageClient,
} from '../../protocol/format/package-client.js'
import { servicesAt } from './discovery.js'
import { kindOf } from './name.js'

const ANY_MODULE: InstalledPackage = { name: 'your-team/network/aws', version: '1.0.0' }
const TEMPORARY = { name: 'cairn.tfrc', variable: 'TF_CLI_CONFIG_FILE' }

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, host, user, token, isHttp, sendsToken, package: asked = ANY_MODULE } = repository
  const name = repository.platform === 'win32' ? '$APPDATA/terraform.rc' : '~/.terraformrc'
  const file: ClientFile = { name, temporary: TEMPORARY }
  const upload = `curl -f -u ${user}:${token} -T`
  const source = sourceHost(base)
  const logIn = (at: string): ClientSetting => ({ file, value: credentials(at, token), isCredential: true })
  return [
    {
      name: 'terraform, tofu',
      settings: [
        { file, value: hostBlock(base).join('\n') },
        sendsToken && logIn(source),
        // A network mirror gets the credentials of its own host, which cannot be an IPv6 address.
        ...only('run', !host.startsWith('[') && logIn(host)),
      ],
      ...(sendsToken && {
        ci: shell(`printf '${credentials(source, '%s')}\\n' "${SHELL_TOKEN}" >> ${name}`),
      }),
      publish: shell(
        'tar -czf module.tar.gz --exclude=.git --exclude=.terraform --exclude="*.tfstate*" -C network .',
        `${upload} module.tar.gz ${base}/${ANY_MODULE.name}/${ANY_MODULE.version}.tar.gz`,
        `${upload} terraform-provider-widget_1.0.0_linux_amd64.zip ${base}/your-team/widget/1.0.0/`,
      ),
      install: linesOf('main.tf', ...usage(source, asked)),
    },
    ...(isHttp ? [] : [{ name: 'network mirror', settings: [{ file, value: mirrorBlock(base).join('\n') }] }]),
  ]
}

/** The host in a module's address must contain a dot. With a `host` block, clients never look it up. */
function sourceHost(base: string): string {
  const { host } = new URL(base)
  return host.includes('.') ? host : 'cairn.internal'
}

function hostBlock(base: string): string[] {
  const services = Object.entries(servicesAt(base)).map(([name, url]) => `    "${name}" = "${url}"`)
  return [`host "${sourceHost(base)}" {`, '  services = {', ...services, '  }', '}']
}

/** Cairn's own providers are installed directly, because lock files then get the signed hashes of all platforms. */
function mirrorBlock(base: string): string[] {
  const own = `["${sourceHost(base)}/*/*"]`
  const mirror = ['  network_mirror {', `    url     = "${base}/providers/"`, `    exclude = ${own}`, '  }']
  return ['provider_installation {', ...mirror, `  direct { include = ${own} }`, '}']
}

function credentials(host: string, token: string): string {
  return `credentials "${host}" { token = "${token}" }`
}

function usage(host: string, { name, version }: InstalledPackage): string[] {
  const [, label] = name.split('/')
  const fields = [`source = "${host}/${name}"`, ...(version === '' ? [] : [`version = "${version}"`])]
  if (kindOf(name) !== 'providers') return [`module "${label}" {`, ...fields.map((line) => `  ${line}`), '}']
  return ['terraform {', '  required_providers {', `    ${label} = { ${fields.join(', ')} }`, '  }', '}']
}
