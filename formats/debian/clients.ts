import {
  ANY_PACKAGE,
  type ClientGuide,
  fileAddress,
  type GuideTarget,
  shell,
  TOKEN,
} from '../../protocol/format/client-guide.js'
import { command } from '../../protocol/runtime/shell-command.js'

export function clients({ base, key, user, isPublic, package: asked = ANY_PACKAGE }: GuideTarget): ClientGuide[] {
  const credentials = ` -u ${user}:${TOKEN}`
  const reading = isPublic ? '' : credentials
  const { hostname, origin } = new URL(base)
  const file = asked.files?.[0]?.split('/').at(-1) ?? ''
  return [
    {
      client: 'apt',
      configure: shell(
        // Systems from before 2022 do not have this folder. curl would make it unreadable for apt.
        'sudo install -d -m 0755 /etc/apt/keyrings',
        `sudo curl${reading} -fo /etc/apt/keyrings/${key}.asc ${base}/key.asc`,
        `sudo tee /etc/apt/sources.list.d/${key}.sources <<END`,
        'Types: deb',
        `URIs: ${base}`,
        'Suites: stable',
        'Components: main',
        `Signed-By: /etc/apt/keyrings/${key}.asc`,
        'END',
      ),
      ...(!isPublic && {
        logIn: shell(
          'sudo tee /etc/apt/auth.conf.d/cairn.conf > /dev/null <<END',
          `machine ${base.replace(/^https:\/\//, '')} login ${user} password ${TOKEN}`,
          'END',
        ),
      }),
      install: shell(command`sudo apt update && sudo apt install ${asked.name}`),
      publish: shell(`curl${credentials} -T your-package.deb ${base}/pool/stable/main/upload`),
      // Nothing says which suite the reader's machine follows. apt finds what the file depends on.
      installOnce: shell(
        `curl${reading}${command` -fO ${fileAddress(base, asked)} && sudo apt install ${`./${file}`}`}`,
      ),
    },
    {
      client: 'apt --snapshot',
      // A signed Release file cannot name the host at which a client reaches a node, so apt is told by the host.
      configure: {
        ...shell(
          "sudo tee /etc/apt/apt.conf.d/50cairn-snapshots <<'END'",
          `Acquire::Snapshots::URI::Host::${hostname} "${origin}/@PATH@@@SNAPSHOTID@/";`,
          'END',
          `# apt 2.7 also needs "Snapshot: enable" in ${key}.sources. Times: cairn repo snapshots ${key}`,
          'sudo apt update --snapshot 20261226T020000Z',
          command`sudo apt install --snapshot 20261226T020000Z ${asked.name}`,
        ),
        title: 'Install from the newest snapshot at or before a time (local and virtual repositories)',
      },
    },
  ]
}
