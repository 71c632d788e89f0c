/** `cairn status`: shows whether a primary or node is ready and, to administrators, the state of its fleet. */

import type { Command } from 'commander'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { type Client, readText } from '../client.js'
import { record } from '../json-record.js'
import type { ItemOf, ReplyOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, print, size, type Terminal, table, tableOf } from '../terminal.js'
import { NODE_COLUMNS } from './node.js'
import { clientCommand } from './options.js'

interface StatusFlags extends ClientFlags {
  mesh?: boolean
}

type MeshReport = ReplyOf<'GET /mesh'>
type ExpiringCredential = ItemOf<'GET /expiring-credentials'>

const MAX_BYTES = 1024 * 1024

export function statusCommand(terminal: Terminal): Command {
  return clientCommand('status', 'show the state of a primary or node, and of its fleet')
    .option('--mesh', 'show where copies are, and what the loss of each place would cost (administrators and auditors)')
    .action((flags: StatusFlags) => (flags.mesh ? mesh(terminal, flags) : status(terminal, flags)))
}

async function status(terminal: Terminal, flags: ClientFlags): Promise<void> {
  const client = await connect(flags, terminal)
  const health = await client.health()
  const missing = await notReady(client)
  const isPrimary = health.part === 'primary'
  const nodes = isPrimary ? await ifSeen(() => client.all('GET /edge-nodes', { query: { limit: 1000 } })) : undefined
  const expiring = isPrimary ? await ifSeen(() => client.all('GET /expiring-credentials')) : undefined
  const value = {
    url: client.url,
    ...health,
    ready: missing === undefined,
    ...(missing === undefined ? {} : { missing }),
    ...(nodes ? { nodes } : {}),
    ...(expiring ? { expiring_credentials: expiring } : {}),
  }
  const fields = Object.entries(value).filter(([name]) => !['nodes', 'expiring_credentials'].includes(name))
  print(terminal, flags, value, () =>
    [
      table(['FIELD', 'VALUE'], fields),
      ...(health.backup_late === true ? [`ALARM: no new backup since ${health.last_backup ?? 'long ago'}`] : []),
      ...(nodes ? ['', tableOf(NODE_COLUMNS, nodes), ...alarms(nodes)] : []),
      ...due(expiring ?? []),
    ].join('\n'),
  )
  if (missing !== undefined) throw new RegistryError('unavailable', `It is not ready: ${missing}`)
}

async function mesh(terminal: Terminal, flags: ClientFlags): Promise<void> {
  const found = await (await connect(flags, terminal)).call('GET /mesh')
  print(terminal, flags, found, () => whereabouts(found))
}

const amount = ({ blobs, bytes }: MeshReport['places'][number]['only_here']) => `${blobs} (${size(bytes)})`

const PLACES: Columns<MeshReport['places'][number]> = {
  PLACE: 'place',
  NODES: 'nodes',
  HOLDS: amount,
  'NOWHERE ELSE': ({ only_here }) => amount(only_here),
}

const COPIES: Columns<MeshReport['repositories'][number]> = {
  REPOSITORY: 'key',
  HOLDS: amount,
  COPIES: 'copies',
  'WITH ONE': ({ single }) => amount(single),
  'WITH NONE': ({ none }) => amount(none),
}

function whereabouts({ share, silent, places, repositories }: MeshReport): string {
  const lines = [tableOf(PLACES, places), '', tableOf(COPIES, repositories)]
  if (share < 1) lines.push('', `Estimated from ${share * 100} % of all blobs.`)
  if (silent > 0) lines.push('', `${silent} connected nodes did not answer; they are not counted.`)
  return lines.join('\n')
}

function alarms(nodes: readonly ItemOf<'GET /edge-nodes'>[]): string[] {
  return nodes.flatMap(({ name, alarm }) => (typeof alarm === 'string' ? [`ALARM from ${name}: ${alarm}`] : []))
}

function due(credentials: readonly ExpiringCredential[]): string[] {
  const rows = credentials.filter(({ state }) => state !== 'valid')
  const columns: Columns<ExpiringCredential> = { RENEW: 'credential', OF: 'of', UNTIL: 'expires_at', STATE: 'state' }
  return rows.length === 0 ? [] : ['', tableOf(columns, rows)]
}

export async function notReady(client: Client): Promise<string | undefined> {
  const reply = await client.raw('GET', '/ready', { accept: [503], signal: deadline(30_000) })
  const text = await readText(reply, MAX_BYTES)
  if (reply.status === 200) return undefined
  const { detail, missing, reason } = record(jsonIn(text))
  return String(missing ?? reason ?? detail ?? 'no reason given')
}

/** undefined: this user may not see it. */
async function ifSeen<T>(ask: () => Promise<T>): Promise<T | undefined> {
  try {
    return await ask()
  } catch (error) {
    if (error instanceof RegistryError && ['unauthenticated', 'forbidden', 'missing'].includes(error.kind))
      return undefined
    throw error
  }
}
