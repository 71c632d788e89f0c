/** Assembles the parts of the messages feature. This module and its imports are loaded only when they are first needed. */
import type pg from 'pg'
import type { DeletionClock } from '../../database/log/clock.js'
import { Audience, type AudienceParts } from './audience.js'
import { MessageBacklog } from './backlog.js'
import { Messages, type MessagesParts } from './messages.js'
import { SubscriptionTable } from './subscription-table.js'
import { Subscriptions, type SubscriptionsParts } from './subscriptions.js'

export type AssembledParts = AudienceParts &
  Omit<MessagesParts & SubscriptionsParts, 'table' | 'backlog' | 'audience' | 'messages'> & {
    pool: Pick<pg.Pool, 'query'>
    /** Encrypts the addresses of channels. */
    sealingKey: Uint8Array
    clock?: DeletionClock
  }

export function assembleMessages(given: AssembledParts): { messages: Messages; subscriptions: Subscriptions } {
  const parts = { ...given, audience: new Audience(given), backlog: new MessageBacklog(given.pool, given.clock) }
  const messages = new Messages({ ...parts, table: new SubscriptionTable(given.pool, given.sealingKey) })
  return { messages, subscriptions: new Subscriptions({ ...parts, messages }) }
}
