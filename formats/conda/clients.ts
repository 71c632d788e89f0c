/** Credentials go by Basic or Bearer, since conda would cut a token in `/t/TOKEN/` at its underscore. */
import { ANY_PACKAGE, exactly, shell } from '../../protocol/format/client-guide.js'
import type { ClientFile, ClientRepository, PackageClient } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'

const EXAMPLE = 'your-package-1.0-0.conda'
const CREDENTIALS: ClientFile = {
  syntax: 'json',
  temporary: { name: 'rattler-credentials.json', variable: 'RATTLER_AUTH_FILE' },
}

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, key, host, hostname, user, token, authorized, package: asked = ANY_PACKAGE } = repository
  const spec = command`${exactly(asked, '==')}`
  const creating = (name: string, channel: string): PackageClient => ({
    name,
    install: shell(`${name} create --yes --name your-environment --override-channels --channel ${channel} ${spec}`),
    publish: shell(`curl -f -u ${user}:${token} -T ${EXAMPLE} ${base}/`),
  })
  const channels = { variable: 'CONDA_CHANNELS', value: authorized(base) }
  // pixi joins the two. A repository on a host of its own has no path.
  const [server, folder] = base.endsWith(`/${key}`) ? [base.slice(0, -key.length), key] : [`${base}/`, '.']
  return [
    { ...creating('conda', channels.value), settings: [channels] },
    {
      name: 'pixi',
      settings: [
        // pixi takes its channels from the project, so `cairn run` gives it only the credentials.
        { command: `pixi init --channel ${base}` },
        {
          file: CREDENTIALS,
          key: hostname,
          value: { BearerToken: token },
          command: `pixi auth login ${hostname} --token ${token}`,
          isCredential: true,
        },
      ],
      install: shell(`pixi add ${spec}`),
      publish: shell(`pixi upload artifactory --url ${server} --channel ${folder} ${EXAMPLE}`),
    },
    {
      ...creating('micromamba', base),
      settings: [
        channels,
        // micromamba otherwise keeps a sharded index for a day, whatever the server says.
        { command: 'micromamba config set repodata_shards_ttl 0' },
        { command: `micromamba auth login ${host} --bearer ${token}`, isCredential: true },
        // With shards, micromamba 2.9 requests packages without the credentials of the channel's address.
        { variable: 'MAMBA_USE_SHARDED_REPODATA', value: false, isCredential: true },
      ],
    },
  ]
}
