import {
  ANY_PACKAGE,
  type ClientGuide,
  fileAddress,
  type GuideTarget,
  shell,
  TOKEN,
  withCredentials,
} from '../../protocol/format/client-guide.js'
import { command } from '../../protocol/runtime/shell-command.js'

export function clients({ base, user, isPublic, isRemote, package: asked = ANY_PACKAGE }: GuideTarget): ClientGuide[] {
  const { origin } = new URL(base)
  const address = isRemote
    ? [
        `git config lfs.url ${base}`,
        '# To push large files, also set lfs.pushurl to the LFS endpoint of your Git server.',
      ]
    : [`git config -f .lfsconfig lfs.url ${base}`]
  return [
    {
      client: 'git-lfs',
      configure: shell('git lfs install', ...address),
      logIn: shell(
        `git config --global credential.${origin}.helper store`,
        // Nothing else makes the client log in to a public virtual repository that has private members.
        `git config --global lfs.${base}.access basic`,
        `echo "url=${withCredentials(origin, user)}" | git credential approve`,
      ),
      publish: shell(
        // With this setting, every push fails if the repository takes no writes.
        'git config -f .lfsconfig lfs.locksverify true',
        "git lfs track '*.bin'",
        "git add .lfsconfig .gitattributes '*.bin'",
        "git commit -m 'Add large files'",
        'git push origin HEAD',
      ),
      install: { code: 'git lfs pull', title: 'Download' },
      // git-lfs fetches only what a commit points to.
      installOnce: shell(
        `curl ${isPublic ? '' : `-u ${user}:${TOKEN} `}${command`-O ${fileAddress(base, asked)} --fail`}`,
      ),
    },
  ]
}
