/** The settings of dnf and zypper belong to root, so only the guide has them. */
import { ANY_PACKAGE, fileAddress, shell } from '../../protocol/format/client-guide.js'
import type { ClientFile, ClientRepository, PackageClient } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, key, user, token, sendsToken, authorized, package: asked = ANY_PACKAGE } = repository
  const address = authorized(base)
  const download = command`${fileAddress(address, asked)}`
  const publish = shell(`curl -u ${user}:${token} -T your-package.rpm ${base}/upload`)
  const file: ClientFile = { syntax: 'ini', name: `/etc/yum.repos.d/${key}.repo` }
  const fields = {
    name: key,
    baseurl: base,
    gpgcheck: '0',
    repo_gpgcheck: '1',
    gpgkey: `${base}/repodata/repomd.xml.key`,
    ...(sendsToken && { username: user, password: token }),
  }
  return [
    {
      name: 'dnf, yum',
      settings: Object.entries(fields).map(([name, value]) => ({ file, key: [key, name], value })),
      install: shell(command`sudo dnf install ${asked.name}`),
      publish,
      installOnce: shell(`sudo dnf install ${download}`),
    },
    {
      name: 'zypper',
      settings: [{ command: `sudo zypper addrepo ${address} ${key}` }],
      install: shell(command`sudo zypper install ${asked.name}`),
      publish,
      installOnce: shell(`sudo zypper install ${download}`),
    },
  ]
}
