/** Sets up a primary that has just started, with the token of its local administrator: join tokens, and a repository for each format. */
import { access, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { formats } from '../../formats/index.js'
import type { Format } from '../../protocol/format/format.js'
import { snippetText } from '../../protocol/format/guide-text.js'
import { IDENTITY_FILE, LOCAL_TOKEN_FILE } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client } from '../client.js'
import type { MachineUpstream } from './machine-upstreams.js'
import type { PlannedPart } from './plan.js'

export interface Quickstart {
  key: string
  format: string
  snippet: string
  /** The repository that adds public packages, if there is one. */
  all?: string
}

/** In the primary's folder: the keys of the repositories that need not be created again, one on each line. */
const CREATED_FILE = 'quickstart-repositories'

/** undefined: no primary has ever started on this data. */
export async function localToken(primary: PlannedPart): Promise<string | undefined> {
  const text = await readFile(join(primary.data, LOCAL_TOKEN_FILE), 'utf8').catch(() => undefined)
  return text?.trim() || undefined
}

export async function localAdministrator(primary: PlannedPart): Promise<Client> {
  const token = await localToken(primary)
  if (token === undefined)
    throw new RegistryError(
      'unavailable',
      `${join(primary.data, LOCAL_TOKEN_FILE)} is missing, so nothing can be set up at the primary`,
    )
  return new Client({ url: primary.url, token, send: fetch })
}

export async function hasJoined(node: PlannedPart): Promise<boolean> {
  return await access(join(node.data, IDENTITY_FILE)).then(
    () => true,
    () => false,
  )
}

/** Creates a join token for a node. With `keepsAll`, the node fetches everything as soon as it is published. */
export async function joinToken(client: Client, node: PlannedPart, keepsAll: boolean): Promise<string> {
  const reply = await client.call('POST /edge-nodes', { body: { name: node.name } })
  if (typeof reply.join_token !== 'string') throw new RegistryError('upstream', 'The primary gave no join token')
  const everything = { repository: '*', mode: 'eager', include: [], exclude: [] }
  if (keepsAll) await client.call('PATCH /edge-nodes/{id}', { id: reply.id, body: { sync_policies: [everything] } })
  return reply.join_token
}

/**
 * Creates a repository `{format}-local` for each format, and for upstreams of this machine `{format}-remote` and `{format}-all`, which has the
 * packages of both. Each is created only once, so that a mirror that an administrator has deleted does not return without its rules.
 */
export async function quickstartRepositories(
  client: Client,
  primary: PlannedPart,
  upstreams: readonly MachineUpstream[],
): Promise<Quickstart[]> {
  const listed = await client.all('GET /repositories', { query: { limit: 1000 } })
  const present = new Set(listed.map(({ key }) => key))
  const path = join(primary.data, CREATED_FILE)
  const created = new Set((await readFile(path, 'utf8').catch(() => '')).split('\n').filter(Boolean))
  await Promise.all(
    formats.map(async (format) => {
      for (const draft of draftsFor(format, upstreams)) {
        const { key, members = [] } = draft
        if (!present.has(key) && !created.has(key) && members.every((member) => present.has(member))) {
          await create(client, { ...draft, format: format.name })
          present.add(key)
        }
        if (present.has(key)) created.add(key)
      }
    }),
  )
  await writeFile(`${path}.new`, [...created].sort().join('\n'))
  await rename(`${path}.new`, path)
  return formats.flatMap((format) => {
    const [key, all] = [`${format.name}-local`, `${format.name}-all`]
    const snippet = snippetText(format, { base: `${client.url}/repository/${key}`, key })
    return present.has(key) ? { key, format: format.name, snippet, ...(present.has(all) && { all }) } : []
  })
}

interface Draft {
  key: string
  repo_type: string
  description: string
  upstream_url?: string
  members?: string[]
}

function draftsFor({ name, title = name }: Format, upstreams: readonly MachineUpstream[]): Draft[] {
  const [key, remote, all] = [`${name}-local`, `${name}-remote`, `${name}-all`]
  const local = { key, repo_type: 'local', description: `Your own packages (${title})` }
  const upstream = upstreams.find((one) => one.format === name)
  if (!upstream) return [local]
  return [
    local,
    { key: remote, repo_type: 'remote', upstream_url: upstream.url, description: `Packages of ${upstream.url}` },
    { key: all, repo_type: 'virtual', members: [key, remote], description: `${key} and ${remote} together` },
  ]
}

async function create(client: Client, { key, ...settings }: Draft & { format: string }): Promise<void> {
  const draft = { key, is_public: true, ...settings }
  try {
    await client.call('POST /repositories', { body: draft })
  } catch (error) {
    if (!(error instanceof RegistryError && error.kind === 'conflict')) throw error
  }
}

/** Whether the administrator has this password. An earlier start may have set another one, and only a valid password is shown. */
export async function isPassword(primary: PlannedPart, password: string): Promise<boolean> {
  const client = new Client({ url: primary.url, token: undefined, send: fetch })
  try {
    const session = await client.call('POST /auth/login', { body: { username: 'admin', password } })
    const signedIn = new Client({ url: primary.url, token: session.access_token, send: fetch })
    await signedIn.call('POST /auth/logout', { body: { refresh_token: session.refresh_token } })
    return true
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'unauthenticated') return false
    throw error
  }
}
