/** `cairn webhook …`: manages the receivers of events, and shows what became of the events that they were sent. */
import type { Command } from 'commander'
import { webhookResource, webhookState } from '../../protocol/rest/resources/webhook.js'
import { deliveryResource, type ListedDelivery } from '../../protocol/rest/resources/webhook-delivery.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ReplyOf } from '../routes.js'
import { ask, fieldTable, readLine, type Terminal } from '../terminal.js'
import { operation } from './operation.js'
import { wholeNumber } from './options.js'
import { commandGroup, type Options } from './rest.js'

export function webhookCommand(terminal: Terminal): Command {
  const summary = 'manage webhooks: servers that receive events, such as published versions'
  return commandGroup('webhook', summary, terminal, [
    operation(webhookResource, 'list', 'list'),
    operation(webhookResource, 'create', 'create <name>', { options: HEADER, says: secretText }),
    operation(webhookResource, 'update', 'update <name>', {
      options: {
        ...HEADER,
        '--enable': { about: 'send events, beginning where it stopped', field: 'is_enabled', conflicts: 'disable' },
        '--disable': { about: 'send no events', field: 'is_enabled', value: () => false },
      },
      says: (changed, { name, to }) =>
        `${name} is ${webhookState(changed)}${to && !changed.header_name ? '\nIt sends no secret header. If the receiver needs one, add it with --header' : ''}`,
    }),
    operation(webhookResource, 'rotate', 'rotate <name>', {
      says: (changed, { name }) => {
        const until = changed.old_secret_until
        const old = until
          ? `The old secret is valid until ${until}. If it has leaked, end it now: cairn webhook rotate ${name} --overlap 0`
          : 'The old secret is no longer valid'
        return `${secretText(changed)}\n${old}`
      },
    }),
    operation(webhookResource, 'delete', 'remove <name>'),
    operation(webhookResource, 'test', 'test <name>', { says: fieldTable, after: refuseFailed }),
    operation(deliveryResource, 'list', 'deliveries <name>', {
      options: {
        '--limit <number>': { about: 'most deliveries to list; default: 50', field: null, parse: wholeNumber(1, 500) },
      },
      most: 50,
    }),
    operation(deliveryResource, 'get', 'show <name> <id>', { says: fieldTable }),
    operation(deliveryResource, 'send', 'send <name> <id>', { says: fieldTable, after: refuseFailed }),
  ])
}

const HEADER: Options = {
  '--header <name>': {
    about: 'a secret header for the receiver, such as Authorization; asks for its value, or reads it',
    // The secret is no argument, because everybody on the machine can see a command line.
    value: async (name, terminal) =>
      `${name}: ${await (terminal.interactive ? ask(`${name}: `, terminal, true) : readLine(terminal))}`,
  },
}

/** The exit code tells scripts whether the receiver accepted the event. */
function refuseFailed({ state, error }: ListedDelivery): void {
  if (state !== 'delivered') throw new RegistryError('upstream', `The event was not delivered. ${error ?? ''}`.trim())
}

function secretText({ name, secret }: ReplyOf<'POST /webhooks'>): string {
  return `Secret of ${name}, shown only now: ${secret}`
}
