/** Asks Docker and Podman for their mirrors, and reads their log-ins. The name of each image decides where it comes from, so the node counts, too. */
import { join } from 'node:path'
import { z } from 'zod'
import { ABSENT } from '../../protocol/format/absent-name.js'
import type { AskClient, CheckedProject, ClientSource, UserMachine } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'

/** The name leads to no repository, or to the one that has the root of the host. */
const NOT_FOUND = /(?:name|manifest) unknown|no repository|absent:0:? not found/
/** Only a user learns that a repository does not exist. */
const HIDDEN = /unauthorized|authentication required|access denied/

const mirroredSchema = z.object({ Mirrors: z.array(z.object({ Location: z.string(), Insecure: z.boolean() })) })
const authFileSchema = z.object({
  auths: z.record(z.string(), z.object({ auth: z.string().optional() })).default({}),
  credsStore: z.string().optional(),
  credHelpers: z.record(z.string(), z.string()).default({}),
})

export async function dockerSources(
  ask: AskClient,
  machine: UserMachine,
  { site }: CheckedProject,
): Promise<ClientSource[]> {
  const mirrors = z
    .array(z.string())
    .nullable()
    .parse(JSON.parse(await ask(['info', '--format', '{{json .RegistryConfig.Mirrors}}'])))
  const found = (mirrors ?? []).map((address) => ({ address, scope: 'mirror' }))
  return tried(site, found, [dockerConfig(machine)], machine)
}

export async function podmanSources(
  ask: AskClient,
  machine: UserMachine,
  { site }: CheckedProject,
): Promise<ClientSource[]> {
  // Buildah and skopeo read the same files, but cannot show their mirrors.
  const [program] = /^(?:buildah|skopeo)/.exec(await ask(['--version'])) ?? []
  const registries = z
    .record(z.string(), z.unknown())
    .parse(program ? {} : JSON.parse(await ask(['info', '--format', '{{json .Registries}}'])))
  const found = Object.entries(registries).flatMap(([scope, registry]) => {
    const first = mirroredSchema.safeParse(registry).data?.Mirrors[0]
    return first ? { address: `${first.Insecure ? 'http' : 'https'}://${first.Location}`, scope } : []
  })
  const { REGISTRY_AUTH_FILE, XDG_RUNTIME_DIR = `/run/user/${process.getuid?.()}` } = machine.environment
  const usual = [XDG_RUNTIME_DIR, machine.configHome, join(machine.home, '.config')].map((folder) =>
    join(folder, 'containers', 'auth.json'),
  )
  const authFiles = REGISTRY_AUTH_FILE ? [REGISTRY_AUTH_FILE] : [...usual, dockerConfig(machine)]
  return tried(
    site,
    found,
    authFiles,
    machine,
    program === 'skopeo' ? (image) => ['inspect', `docker://${image}`] : undefined,
  )
}

function dockerConfig({ home, environment }: UserMachine): string {
  return join(environment.DOCKER_CONFIG || join(home, '.docker'), 'config.json')
}

function tried(
  site: string | undefined,
  mirrors: ClientSource[],
  authFiles: string[],
  machine: UserMachine,
  pulling: (image: string) => string[] = (image) => ['pull', image],
): ClientSource[] {
  const sources = [...(site === undefined ? [] : [{ address: site }]), ...mirrors]
  if (sources.length === 0) throw new RegistryError('missing', 'It has no mirror, so the name of each image decides')
  return sources.map((source) => {
    const place = source.address.replace(/^https?:\/\//, '').replace(/\/$/, '')
    const [host = ''] = place.split('/')
    const authorization = logInAt([place, host], authFiles, machine)
    const absent = authorization === null ? new RegExp(`${NOT_FOUND.source}|${HIDDEN.source}`) : NOT_FOUND
    return { ...source, authorization, trial: { args: pulling(`${host}/${ABSENT}/absent:0`), absent } }
  })
}

/** Returns undefined if a helper keeps the log-in. */
function logInAt(places: string[], authFiles: string[], { read }: UserMachine): string | null | undefined {
  for (const path of authFiles) {
    const { auths, credsStore, credHelpers } = authFileSchema.parse(jsonIn(read(path)) ?? {})
    if (places.some((place) => credHelpers[place]) || (credsStore && credHelpers[places.at(-1) ?? ''] !== ''))
      return undefined
    const auth = places.map((place) => auths[place]?.auth).find(Boolean)
    if (auth) return `Basic ${auth}`
  }
  return null
}
