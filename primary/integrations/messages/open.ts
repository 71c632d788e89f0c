/** Starts messages at a primary. Without subscriptions, that is one query: the rest is loaded when somebody first asks for it. */
import { isIPv6 } from 'node:net'
import { hostname } from 'node:os'
import { formats } from '../../../formats/index.js'
import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import { Egress } from '../../network/egress.js'
import type { UpstreamClientOptions } from '../../packages/upstream/client.js'
import type { AccessControl } from '../../people/open.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { MailServer } from './mail.js'
import type { Subscriptions } from './subscriptions.js'

export interface OpenMessagesParts {
  storage: PrimaryStorage
  access: Pick<AccessControl, 'gate'>
  /** How channels are reached. */
  outside: UpstreamClientOptions
  mail: () => MailServer | undefined
  log: Logger
  life: Lifetime
}

export type LoadSubscriptions = () => Promise<Subscriptions>

const CONNECT_MS = 10_000
const CONNECTIONS = 16

export async function openMessages(settings: PrimarySettings, parts: OpenMessagesParts): Promise<LoadSubscriptions> {
  let started: ReturnType<typeof start> | undefined
  const load = async () => {
    parts.life.ending.throwIfAborted()
    started ??= start(settings, parts).catch((error: unknown) => {
      started = undefined
      throw error
    })
    return (await started).subscriptions
  }
  parts.life.onClose(async () => (await started?.catch(() => undefined))?.close())
  if ((await parts.storage.pool.query('select from subscription limit 1')).rowCount === 1) await load()
  return load
}

async function start(settings: PrimarySettings, { storage, access, outside, mail, log, life }: OpenMessagesParts) {
  const { assembleMessages } = await import('./assemble.js')
  const { pool, state, logReader, sealingKey, clock } = storage
  const site = siteOf(settings)
  const egress = new Egress({ ...outside, connectMs: outside.connectMs ?? CONNECT_MS, connections: CONNECTIONS })
  const { messages, subscriptions } = assembleMessages({
    pool,
    sealingKey,
    metadata: state,
    gate: access.gate,
    formats,
    logReader,
    egress,
    mail,
    site,
    ending: life.ending,
    onFailing: (recipient, reason) =>
      log.warn({ recipient, reason }, 'a message was not accepted, and will be retried'),
    onError: (error) => log.warn(errorFields(error), 'messages were not sent'),
    nowMs: Date.now,
    clock,
  })
  const close = async () => {
    await messages.close()
    await egress.close()
  }
  await messages.start().catch(async (error: unknown) => {
    await close()
    throw error
  })
  life.following(() => messages.idle())
  return { subscriptions, close }
}

/** Links never come from the Host header of a request, with which one person could choose where others are sent. */
export function siteOf({ publicUrls: [known], tls, host, port }: PrimarySettings): string {
  if (known !== undefined) return known.replace(/\/$/, '')
  const name = host === '0.0.0.0' || host === '::' ? hostname() : host
  return `${tls ? 'https' : 'http'}://${isIPv6(name) ? `[${name}]` : name}:${port}`
}
