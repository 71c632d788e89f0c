/** The address of a hosted repository is committed with the project. That of a remote one is a setting of each clone. */
import { ANY_PACKAGE, fileAddress, shell, withCredentials } from '../../protocol/format/client-guide.js'
import type { ClientRepository, PackageClient } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, user, token, sendsToken, isRemote, package: asked = ANY_PACKAGE } = repository
  const { origin } = new URL(base)
  return [
    {
      name: 'git-lfs',
      settings: [
        { command: 'git lfs install' },
        { command: `git config ${isRemote ? '' : '-f .lfsconfig '}lfs.url ${base}` },
        isRemote && { command: '# To push large files, also set lfs.pushurl to the LFS endpoint of your Git server.' },
        { command: `git config --global credential.${origin}.helper store`, isCredential: true },
        // Nothing else makes the client log in to a public virtual repository that has private members.
        { command: `git config --global lfs.${base}.access basic`, isCredential: true },
        { command: `echo "url=${withCredentials(origin, user)}" | git credential approve`, isCredential: true },
      ],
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
        `curl ${sendsToken ? `-u ${user}:${token} ` : ''}${command`-O ${fileAddress(base, asked)} --fail`}`,
      ),
    },
  ]
}
