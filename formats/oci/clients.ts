/** Engines are logged in at the host, and images name the repository. Buildah and skopeo read Podman's files. */

import { z } from 'zod'
import { linesOf, shell } from '../../protocol/format/client-guide.js'
import type { UserMachine } from '../../protocol/format/client-setup.js'
import {
  type ClientFile,
  type ClientRepository,
  type ClientSetting,
  destinationsOf,
  only,
  type PackageClient,
  type ValueSetting,
} from '../../protocol/format/package-client.js'
import { pathOf } from '../../protocol/format/settings-place.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { podmanRegistries } from './podman-registries.js'

const ANY_IMAGE = { name: 'image', version: 'latest' }
const DOCKER_CONFIG: ClientFile = { syntax: 'json', places: ['$DOCKER_CONFIG/config.json', '~/.docker/config.json'] }
const PODMAN_AUTH: ClientFile = {
  syntax: 'json',
  places: [
    '$REGISTRY_AUTH_FILE',
    { os: 'linux', path: '$XDG_CONFIG_HOME/containers/auth.json' },
    '~/.config/containers/auth.json',
  ],
}
/** The leading digits let the user's other files override this one. */
const PODMAN_REGISTRIES: ClientFile = { places: ['~/.config/containers/registries.conf.d/00-cairn-connect.conf'] }

const helpersSchema = z.object({
  auths: z.record(z.string(), z.object({ auth: z.string().optional() })).optional(),
  credsStore: z.string().optional(),
  credHelpers: z.record(z.string(), z.string()).optional(),
})

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { key, host, user, token, publishing, isHttp, sendsToken, package: asked = ANY_IMAGE } = repository
  const images = `${host}/${key}`
  const reference = asked.version
  const image = `${images}/${asked.name}${reference.includes(':') ? '@' : ':'}${reference}`
  const file = asked.name.split('/').at(-1) ?? ''
  const pushed = `${images}/image:latest`
  const unverified = isHttp ? ' --tls-verify=false' : ''
  const insecure = isHttp ? ' --insecure' : ''
  const skopeo = (side: string) => (isHttp ? ` --${side}-tls-verify=false` : '')
  const credentials = `-u ${user} -p ${token}`
  const entry = (file: ClientFile, place: string, secret: string): ValueSetting => ({
    file,
    key: ['auths', place],
    value: { auth: Buffer.from(`${user}:${secret}`).toString('base64') },
    isCredential: true,
  })
  // buildah takes what follows an argument for another one, so options stand first.
  const logIn = (program: string, option: string): ClientSetting => ({
    command: `${program} login${option} ${credentials} ${host}`,
    isCredential: true,
  })
  const pull = (...lines: string[]) => ({ ...shell(...lines), title: 'Pull' })
  const engine = (name: string, option = ''): PackageClient => ({
    name,
    install: pull(`${name} pull${option}${command` ${image}`}`),
    publish: shell(`${name} tag image:latest ${pushed}`, `${name} push${option} ${pushed}`),
  })
  const note = `Name images ${images}/IMAGE. Mirrors and insecure registries are settings of Docker's daemon, which is left alone.`
  // Images name the node at which they were pinned, and Docker has no mirrors for that. It cannot keep a log-in to a path.
  const otherHosts = repository.otherSites
    .map((site) => new URL(site))
    .flatMap((url) => (url.pathname === '/' ? url.host : []))
  const isLinux = repository.platform === 'linux'
  const inMachine = `Name images ${images}/IMAGE. Podman reads mirrors and insecure registries in its virtual machine, which is left alone.`
  return [
    {
      ...engine('docker'),
      settings: [
        // No variable gives an engine a registry, so the build puts this prefix before its names.
        { variable: 'CAIRN_IMAGES', value: images },
        // Docker has one log-in for each host.
        { ...entry(DOCKER_CONFIG, host, publishing?.token ?? token), command: `docker login ${host} ${credentials}` },
        ...otherHosts.map((other): ValueSetting => ({ ...entry(DOCKER_CONFIG, other, token), ifAbsent: true })),
        // Podman takes the empty name for a helper, so hosts at which it has no log-in get it only if they need one.
        ...only('connect', ...[host, ...(repository.isPublic ? [] : otherHosts)].map(withoutHelper)),
      ],
      connect: {
        programs: ['docker'],
        keepsOtherSources: true,
        publishes: 'as-it-reads',
        note,
        refusal: (machine) => (sendsToken ? helperRefusal(host, machine) : note),
        sources: async (...given) => (await import('./sources.js')).dockerSources(...given),
      },
    },
    {
      name: 'skopeo',
      settings: [logIn('skopeo', unverified)],
      install: pull(command`skopeo copy ${`docker://${image}`} ${`oci:${file}`}` + skopeo('src')),
      publish: shell(`skopeo copy oci:image docker://${pushed}${skopeo('dest')}`),
    },
    {
      ...engine('podman', unverified),
      settings: [
        isLinux && { file: PODMAN_REGISTRIES, value: podmanRegistries(repository) },
        logIn('podman', unverified),
        entry(PODMAN_AUTH, host, token),
        ...destinationsOf(repository).map((one) => entry(PODMAN_AUTH, `${host}/${one.key}`, one.token)),
      ],
      connect: {
        programs: ['podman', 'buildah', 'skopeo'],
        publishes: 'as-it-reads',
        keepsOtherSources: true,
        ...(!isLinux && { note: inMachine, refusal: () => (sendsToken ? undefined : inMachine) }),
        sources: async (...given) => (await import('./sources.js')).podmanSources(...given),
      },
    },
    { ...engine('buildah', unverified), settings: [logIn('buildah', unverified)] },
    {
      name: 'crane',
      settings: [logIn('crane auth', insecure)],
      install: pull(command`crane pull ${image} ${`${file}.tar`}` + insecure),
      publish: shell(`crane push image.tar ${pushed}${insecure}`),
    },
    { name: 'Kubernetes', install: { ...linesOf('a container', `image: ${image}`), title: 'Pull' } },
  ]
}

/** Docker Desktop names one helper for all hosts. For a host whose own helper has no name, Docker reads the log-in in the file. */
function withoutHelper(host: string): ValueSetting {
  const when = (machine: UserMachine): boolean => Boolean(helpersOf(machine).credsStore) && !isInHelper(host, machine)
  return { file: DOCKER_CONFIG, key: ['credHelpers', host], value: '', isCredential: true, when }
}

/** That log-in may have the right to push, and its token cannot be read, so it is not replaced. */
function helperRefusal(host: string, machine: UserMachine): string | undefined {
  if (!isInHelper(host, machine)) return undefined
  const remedy = helpersOf(machine).credHelpers?.[host]
    ? 'take the node out of credHelpers'
    : `run \`docker logout ${host}\``
  return `Docker keeps your log-in for this node in a helper. To replace it, ${remedy}, and connect again`
}

/** `docker login` leaves an empty entry in the file when it gives the credentials to the helper for all hosts. */
function isInHelper(host: string, machine: UserMachine): boolean {
  const { auths = {}, credsStore, credHelpers } = helpersOf(machine)
  const isLoggedIn = [host, `https://${host}`].some((name) => auths[name] && !auths[name].auth)
  return Boolean(credHelpers?.[host] ?? (credsStore && isLoggedIn))
}

function helpersOf(machine: UserMachine): z.output<typeof helpersSchema> {
  return helpersSchema.safeParse(jsonIn(machine.read(pathOf(DOCKER_CONFIG, machine)))).data ?? {}
}
