/** The settings of apt belong to root, so only the guide has them. */
import { ANY_PACKAGE, fileAddress, shell } from '../../protocol/format/client-guide.js'
import type { ClientRepository, PackageClient } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'

const KEYRINGS = '/etc/apt/keyrings'

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, key, hostname, user, token, sendsToken, package: asked = ANY_PACKAGE } = repository
  const credentials = ` -u ${user}:${token}`
  const reading = sendsToken ? credentials : ''
  const keyring = `${KEYRINGS}/${key}.asc`
  const source = ['Types: deb', `URIs: ${base}`, 'Suites: stable', 'Components: main', `Signed-By: ${keyring}`]
  const logIn = `machine ${base.replace(/^https:\/\//, '')} login ${user} password ${token}`
  const snapshots = `Acquire::Snapshots::URI::Host::${hostname} "${new URL(base).origin}/@PATH@@@SNAPSHOTID@/";`
  const file = asked.files?.[0]?.split('/').at(-1) ?? ''
  return [
    {
      name: 'apt',
      settings: [
        // Systems from before 2022 do not have this folder. curl would make it unreadable for apt.
        { command: `sudo install -d -m 0755 ${KEYRINGS}` },
        { command: `sudo curl${reading} -fo ${keyring} ${base}/key.asc` },
        { command: `sudo tee /etc/apt/sources.list.d/${key}.sources <<END\n${source.join('\n')}\nEND` },
        sendsToken && {
          command: `sudo tee /etc/apt/auth.conf.d/cairn.conf > /dev/null <<END\n${logIn}\nEND`,
          isCredential: true,
        },
      ],
      install: shell(command`sudo apt update && sudo apt install ${asked.name}`),
      publish: shell(`curl${credentials} -T your-package.deb ${base}/pool/stable/main/upload`),
      // Nothing says which suite the reader's machine follows. apt finds what the file depends on.
      installOnce: shell(
        `curl${reading}${command` -fO ${fileAddress(base, asked)} && sudo apt install ${`./${file}`}`}`,
      ),
    },
    {
      name: 'apt --snapshot',
      settingsTitle: 'Install from the newest snapshot at or before a time (local and virtual repositories)',
      settings: [
        // A signed Release file cannot name the host at which a client reaches a node, so apt is told by the host.
        { command: `sudo tee /etc/apt/apt.conf.d/50cairn-snapshots <<'END'\n${snapshots}\nEND` },
        { command: `# apt 2.7 also needs "Snapshot: enable" in ${key}.sources. Times: cairn repo snapshots ${key}` },
        { command: 'sudo apt update --snapshot 20261226T020000Z' },
        { command: command`sudo apt install --snapshot 20261226T020000Z ${asked.name}` },
      ],
    },
  ]
}
