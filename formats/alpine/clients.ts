/** The lines for apk need only what a stock image has, and are run as root. */
import {
  ANY_PACKAGE,
  type ClientGuide,
  exactly,
  type GuideTarget,
  shell,
  TOKEN,
  withCredentials,
} from '../../protocol/format/client-guide.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { KEY_ARCHIVE } from './keys.js'
import { USUAL_FOLDER } from './name.js'

export function clients({ base, user, isPublic, isRemote, package: asked = ANY_PACKAGE }: GuideTarget): ClientGuide[] {
  const address = isPublic ? base : withCredentials(base, user)
  const folder = asked.files?.[0]?.split('/').slice(0, -2).join('/') ?? USUAL_FOLDER
  const source = folder === '' ? address : `${address}/${command`${folder}`}`
  const wanted = command`${exactly(asked, '=')}`
  // A mirror has the upstream's signatures, and nothing verifies the keys that the upstream may offer.
  const trust = isRemote ? [] : [`wget -qO- ${address}/${KEY_ARCHIVE} | tar -xz -C /etc/apk/keys`]
  return [
    {
      client: 'apk',
      configure: shell(...trust, `echo ${source} >> /etc/apk/repositories`),
      publish: shell(`curl -u ${user}:${TOKEN} -T your-package.apk ${base}/${USUAL_FOLDER}/`),
      install: shell(`apk add -U ${wanted}`),
      installOnce: shell(...trust, `apk add -U -X ${source} ${wanted}`),
    },
    {
      client: 'apk with a mirror',
      configure: {
        ...shell(
          `# For a remote repository, or for a virtual one whose key is installed`,
          `sed -i -E "s#^https?://.*/alpine/#${address}/#" /etc/apk/repositories`,
        ),
        title: "Replace Alpine's own servers",
      },
    },
  ]
}
