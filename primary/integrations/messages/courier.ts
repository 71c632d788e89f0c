/** Delivers a message to a person's mailbox or to a channel. A channel's address passes the address guard, like that of a webhook. */
import { post, type SendParts } from '../webhooks/send.js'
import type { MessageRoute } from './audience.js'
import { chatBody } from './chat.js'
import { type MailServer, NO_MAIL_SERVER, sendMail } from './mail.js'
import type { MessageFailure, OutgoingMessage } from './message.js'
import type { Subscription } from './subscription.js'

export interface CourierParts extends SendParts {
  /** Returns the server that is in use at the moment. */
  mail: () => MailServer | undefined
  /** The address of the console, without a slash at the end. */
  site: string
}

export type MessageDestination = Pick<MessageRoute, 'reader'> & { subscription: Pick<Subscription, 'to' | 'url'> }

export const UNREADABLE_ADDRESS = 'The address of the channel cannot be decrypted; subscribe again'

/** Never throws. undefined: the message was accepted. */
export async function deliver(
  { subscription: { to, url }, reader }: MessageDestination,
  message: OutgoingMessage,
  parts: CourierParts,
  signal: AbortSignal,
): Promise<MessageFailure | undefined> {
  const { site } = parts
  const mail = parts.mail()
  if (!('digest' in to))
    return mail ? sendMail(mail, { to: reader.user.email, message, site }, signal) : { error: NO_MAIL_SERVER }
  if (url === undefined) return { error: UNREADABLE_ADDRESS }
  const request = { headers: { 'content-type': 'application/json' }, body: chatBody(to.kind, message, site) }
  const { error, retryAfterMs } = await post(new URL(url), request, parts, signal)
  return error === undefined ? undefined : { error, retryAfterMs }
}
