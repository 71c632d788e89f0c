/** The lines for apk need only what a stock image has, and are run as root. */
import { ANY_PACKAGE, exactly, shell } from '../../protocol/format/client-guide.js'
import type { ClientRepository, PackageClient } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { KEY_ARCHIVE } from './keys.js'
import { USUAL_FOLDER } from './name.js'

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, user, token, isRemote, authorized, package: asked = ANY_PACKAGE } = repository
  const address = authorized(base)
  const folder = asked.files?.[0]?.split('/').slice(0, -2).join('/') ?? USUAL_FOLDER
  const source = folder === '' ? address : `${address}/${command`${folder}`}`
  const wanted = command`${exactly(asked, '=')}`
  // A mirror has the upstream's signatures, and nothing verifies the keys that the upstream may offer.
  const trust = isRemote ? [] : [`wget -qO- ${address}/${KEY_ARCHIVE} | tar -xz -C /etc/apk/keys`]
  return [
    {
      name: 'apk',
      settings: [...trust.map((line) => ({ command: line })), { command: `echo ${source} >> /etc/apk/repositories` }],
      publish: shell(`curl -u ${user}:${token} -T your-package.apk ${base}/${USUAL_FOLDER}/`),
      install: shell(`apk add -U ${wanted}`),
      installOnce: shell(...trust, `apk add -U -X ${source} ${wanted}`),
    },
    {
      name: 'apk with a mirror',
      settingsTitle: "Replace Alpine's own servers",
      settings: [
        { command: '# For a remote repository, or for a virtual one whose key is installed' },
        { command: `sed -i -E "s#^https?://.*/alpine/#${address}/#" /etc/apk/repositories` },
      ],
    },
  ]
}
