/** Logs Docker and Podman in at the node, and makes the node Podman's mirror. Buildah and skopeo read Podman's files. */
import { z } from 'zod'
import {
  type AskClient,
  type ClientSetup,
  type ClientSource,
  type SettingsFile,
  type SetupTarget,
  section,
  type UserMachine,
} from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'

const helpersSchema = z.object({
  credsStore: z.string().optional(),
  credHelpers: z.record(z.string(), z.string()).optional(),
})
const mirroredSchema = z.object({ Mirrors: z.array(z.object({ Location: z.string(), Insecure: z.boolean() })) })

export const setups: ClientSetup[] = [
  { programs: ['docker'], keepsOtherSources: true, files: dockerFiles, sources: dockerSources },
  { programs: ['podman', 'buildah', 'skopeo'], keepsOtherSources: true, files: podmanFiles, sources: podmanSources },
]

function dockerFiles({ site, key, token }: SetupTarget, { home, environment, read }: UserMachine): SettingsFile[] {
  const { host } = new URL(site)
  const note = `Name images ${host}/${key}/IMAGE. Mirrors and insecure registries are settings of Docker's daemon, which is left alone.`
  if (!token) throw new RegistryError('unsupported', note)
  const path = `${environment.DOCKER_CONFIG || `${home}/.docker`}/config.json`
  const helpers = helpersSchema.safeParse(jsonIn(read(path))).data
  if (helpers?.credsStore || helpers?.credHelpers?.[host])
    throw new RegistryError('unsupported', `Docker keeps its credentials in a helper, so run \`docker login ${host}\``)
  return [{ ...authFile(path, host, token), note }]
}

function podmanFiles(
  { site, otherSites, mirrors, token }: SetupTarget,
  { home, configHome, environment }: UserMachine,
): SettingsFile[] {
  const { host } = new URL(site)
  const place = (location: string, url = ''): string =>
    `location = "${location}"\n${url.startsWith('http:') ? 'insecure = true\n' : ''}`
  const mirror = (location: string): string => `[[registry.mirror]]\n${place(location, site)}`
  const registries = new Map([
    ...mirrors.map(({ registry, key }): [string, string] => [registry, place(registry) + mirror(`${host}/${key}`)]),
    ...otherSites.map((url): [string, string] => [new URL(url).host, place(new URL(url).host, url) + mirror(host)]),
    [host, place(host, site)],
  ])
  const text = ['# Written by `cairn connect`, and removed by `cairn connect --undo`.\n', ...registries.values()].join(
    '[[registry]]\n',
  )
  return [
    // The leading digits let the user's other files override this one.
    {
      path: `${home}/.config/containers/registries.conf.d/00-cairn-connect.conf`,
      syntax: 'whole',
      entries: [{ key: [], text }],
    },
    ...(token ? [authFile(environment.REGISTRY_AUTH_FILE || `${configHome}/containers/auth.json`, host, token)] : []),
  ]
}

function authFile(path: string, host: string, token: string): SettingsFile {
  const entry = { key: ['auths', host], text: `"${host}": { "auth": "${btoa(`token:${token}`)}" }` }
  return { path, syntax: 'json', entries: [section([], '{}'), section(['auths'], '"auths": {}'), entry] }
}

async function dockerSources(ask: AskClient): Promise<ClientSource[]> {
  const mirrors = z
    .array(z.string())
    .nullable()
    .parse(JSON.parse(await ask(['info', '--format', '{{json .RegistryConfig.Mirrors}}'])))
  return atLeastOne((mirrors ?? []).map((address) => ({ address, scope: 'mirror' })))
}

async function podmanSources(ask: AskClient): Promise<ClientSource[]> {
  const registries = z
    .record(z.string(), z.unknown())
    .parse(JSON.parse(await ask(['info', '--format', '{{json .Registries}}'])))
  return atLeastOne(
    Object.entries(registries).flatMap(([scope, registry]) => {
      const first = mirroredSchema.safeParse(registry).data?.Mirrors[0]
      return first ? { address: `${first.Insecure ? 'http' : 'https'}://${first.Location}`, scope } : []
    }),
  )
}

function atLeastOne(mirrors: ClientSource[]): ClientSource[] {
  if (mirrors.length === 0) throw new RegistryError('missing', 'It has no mirror, so the name of each image decides')
  return mirrors
}
