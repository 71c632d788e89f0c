/** `cairn notify …`: subscribes people, groups and channels to events. */
import type { Command } from 'commander'
import { CHATS, TOPIC_NAMES } from '../../primary/integrations/messages/subscription.js'
import type { ItemOf } from '../routes.js'
import { ask, readLine, type Terminal } from '../terminal.js'
import { wholeNumber } from './options.js'
import { commandGroup, rest } from './rest.js'

type ListedSubscription = ItemOf<'GET /subscriptions'>

export function notifyCommand(terminal: Terminal): Command {
  return commandGroup('notify', 'have yourself, a group or a channel told when something happens', terminal, [
    rest('add <repository> [package]', 'POST /subscriptions', {
      summary: 'subscribe to a repository or a package; by default, you get an e-mail when a version is published',
      options: {
        '--event <type...>': { about: 'what to tell about', field: 'events', choices: TOPIC_NAMES },
        '--group <name>': {
          about: 'mail the members of this group',
          field: '*',
          conflicts: 'channel',
          value: (group) => ({ to: 'group', group }),
        },
        '--channel <chat>': {
          about: 'post to a channel; asks for the address of its incoming webhook, or reads it',
          field: '*',
          choices: CHATS,
          // The address is no argument, because everybody on the machine can see a command line.
          value: async (to) => ({
            to,
            url: await (terminal.interactive ? ask('Address: ', terminal, true) : readLine(terminal)),
          }),
        },
        '--daily <hour>': {
          about: 'one summary a day, at this hour in UTC',
          field: 'daily_at',
          parse: wholeNumber(0, 23),
        },
      },
      says: (made) => `Created ${made.id}: ${targetOf(made)} will be told about ${subjectOf(made)}`,
    }),
    rest('list', 'GET /subscriptions', {
      summary: 'list your subscriptions and those of your groups',
      options: { '--all': { about: 'also those that you administer', field: 'show', value: () => 'all' } },
      columns: {
        ID: 'id',
        ABOUT: subjectOf,
        EVENTS: 'events',
        TO: targetOf,
        WHEN: ({ daily_at }) => (daily_at === null ? 'at once' : `daily at ${daily_at}:00 UTC`),
        STATE: ({ has_left, problem }) => (has_left ? 'you have left' : (problem ?? 'active')),
      },
    }),
    rest('test [id]', 'POST /test-messages', {
      summary: 'send yourself a test mail, or a test message to the channel of a subscription',
      says: ({ sent_to }) => `Sent a test message to ${sent_to}`,
    }),
    rest('remove <id>', 'DELETE /subscriptions/{id}', { summary: 'end a subscription' }),
    rest('leave <id>', 'PATCH /subscriptions/{id}', {
      summary: "stop a group's messages for you alone",
      fields: { has_left: true },
      says: (left) => `You are no longer told about ${subjectOf(left)}`,
    }),
    rest('rejoin <id>', 'PATCH /subscriptions/{id}', {
      summary: "get a group's messages again",
      fields: { has_left: false },
      says: (joined) => `You are told about ${subjectOf(joined)} again`,
    }),
  ])
}

function subjectOf({ repository, package: name }: ListedSubscription): string {
  return name === null ? String(repository) : `${name} in ${repository}`
}

function targetOf({ to, owner, group, host }: ListedSubscription): string {
  return to === 'me' ? String(owner) : to === 'group' ? `group ${group}` : `${to} at ${host}`
}
