/** "Tell me when …": the subscriptions of people, groups and channels, and test messages. */
import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { isRestricted } from '../../../protocol/registry/access/ownership.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { after, limit, pageFrom } from '../../../protocol/rest/shapes/page.js'
import { subscriptionList, subscriptionShape, testMessageShape } from '../../../protocol/rest/shapes/subscriptions.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { LoadSubscriptions } from './open.js'
import { CHATS, TOPIC_NAMES, TOPICS } from './subscription.js'
import type { ShownSubscription, Subscriber, SubscriptionDraft } from './subscriptions.js'

const PATH = `${API}/subscriptions` as const

const name = (most: number) =>
  z
    .string()
    .min(1)
    .max(most)
    .regex(/^[^\p{Cc}\p{Cs}]*$/u, 'must not contain control characters')

const draft = z.strictObject({
  repository: name(63),
  package: name(1024).optional().meta({ description: 'Only events of this package, which need not exist yet' }),
  events: z
    .array(z.enum(TOPIC_NAMES))
    .min(1, 'must name at least one event')
    .max(TOPIC_NAMES.length)
    .default(['version.published']),
  to: z
    .enum(['me', 'group', ...CHATS])
    .default('me')
    .meta({ description: 'You and groups get e-mail. Groups and channels take an administrator of the repository' }),
  group: name(256).optional(),
  url: z.string().max(2048).optional().meta({ description: 'The incoming webhook of the channel' }),
  daily_at: z.number().int().min(0).max(23).optional().meta({ description: 'One summary a day, at this hour in UTC' }),
})

export function subscriptionEndpoints({ subscriptions }: { subscriptions: LoadSubscriptions }) {
  return [
    endpoint({
      name: 'subscriptions.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists your subscriptions and those of your groups, and the events that can be asked for',
      access: 'authenticated',
      query: z.strictObject({
        limit,
        after,
        show: z.enum(['mine', 'all', 'failing']).default('mine').meta({
          description: 'all: also those that you administer or audit; failing: those of them that need attention',
        }),
      }),
      reply: subscriptionList,
      handle: async ({ principal, query }) => {
        const all = await (await subscriptions()).list(subscriber(principal), query.show !== 'mine')
        const shown = all.filter(({ needsAttention }) => needsAttention || query.show !== 'failing')
        const { items, next } = pageFrom(shown, ({ id }) => id, query)
        const event_types = TOPIC_NAMES.map((type) => ({ type, when: TOPICS[type].when }))
        const mail_problem = (await subscriptions()).mailProblem(subscriber(principal)) ?? null
        return { items: items.map(subscriptionJson), next, event_types, mail_problem }
      },
    }),
    endpoint({
      name: 'subscriptions.create',
      method: 'POST',
      path: PATH,
      summary: 'Has you, a group or a channel told about what happens from now on',
      access: 'authenticated',
      body: draft,
      reply: subscriptionShape,
      status: 201,
      handle: async ({ principal, body, note }) => {
        const { repository, events: topics, daily_at: dailyAt } = body
        Object.assign(note, { repository, to: body.to, group: body.group ?? null })
        const asked = { repository, package: body.package, topics, to: targetOf(body), dailyAt }
        const made = subscriptionJson(await (await subscriptions()).add(subscriber(principal), asked))
        Object.assign(note, { created: made.id, host: made.host })
        return made
      },
    }),
    endpoint({
      name: 'subscriptions.test',
      method: 'POST',
      path: `${API}/test-messages`,
      summary: 'Sends you a test mail, or a test message to the channel of a subscription',
      access: 'authenticated',
      body: z.strictObject({ id: z.string().max(64).optional() }),
      reply: testMessageShape,
      handle: async ({ principal, body }) => ({
        sent_to: await (await subscriptions()).test(subscriber(principal), body.id),
      }),
    }),
    endpoint({
      name: 'subscriptions.update',
      method: 'PATCH',
      path: `${PATH}/{id}`,
      summary: "Stops or resumes a group's messages for you alone",
      access: 'authenticated',
      body: z.strictObject({ has_left: z.boolean() }),
      reply: subscriptionShape,
      handle: async ({ principal, params, body }) =>
        subscriptionJson(await (await subscriptions()).setLeft(subscriber(principal), params.id, body.has_left)),
    }),
    endpoint({
      name: 'subscriptions.delete',
      method: 'DELETE',
      path: `${PATH}/{id}`,
      summary: 'Ends a subscription. What waits for it is not sent',
      access: 'authenticated',
      reply: 'empty',
      handle: async ({ principal, params }) => (await subscriptions()).end(subscriber(principal), params.id),
    }),
  ]
}

/** Messages are composed with all the rights of a user, so a restricted token could use them to see more than it may. */
function subscriber(principal: Principal): Subscriber {
  const { user } = principal
  if (user && !isRestricted(principal)) return { ...principal, user }
  throw new RegistryError('forbidden', 'A token with restricted scopes cannot see or change subscriptions')
}

function targetOf({ to: kind, group, url }: z.output<typeof draft>): SubscriptionDraft['to'] {
  const invalid = (sentence: string) => new RegistryError('invalid', sentence)
  if (kind === 'group' && group === undefined) throw invalid('The name of the group is missing')
  if (kind !== 'group' && group !== undefined)
    throw invalid('A group is named, but the messages are not sent to a group')
  if (kind === 'me' || kind === 'group') {
    if (url !== undefined) throw invalid('An address is given, but the messages are not sent to a channel')
    return group === undefined ? { kind: 'me' } : { kind: 'group', group }
  }
  const address = url !== undefined && URL.canParse(url) ? new URL(url) : undefined
  if (!address || !/^https?:$/.test(address.protocol) || address.username !== '' || address.password !== '')
    throw invalid('A channel needs the http or https address of its incoming webhook, without a user name')
  return { kind, url: address }
}

function subscriptionJson(shown: ShownSubscription): z.input<typeof subscriptionShape> {
  const { to } = shown
  return {
    id: shown.id,
    owner: shown.owner.name,
    repository: shown.repository,
    package: shown.package ?? null,
    events: shown.topics,
    to: to.kind,
    group: 'group' in to ? to.group : null,
    host: 'host' in to ? to.host : null,
    daily_at: shown.dailyAt ?? null,
    created_at: shown.createdAt,
    may_end: shown.mayEnd,
    has_left: shown.hasLeft ?? null,
    problem: shown.problem ?? null,
    needs_attention: shown.needsAttention,
  }
}
