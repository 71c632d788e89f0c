/** `cairn lease …`: manages leases. With a lease, one node alone publishes packages of certain names, even while it is cut off. */
import type { Command } from 'commander'
import { leaseResource, type ShownLease } from '../../protocol/rest/resources/lease.js'
import type { Terminal } from '../terminal.js'
import { operation } from './operation.js'
import { commandGroup, type NamedValues } from './rest.js'

export function leaseCommand(terminal: Terminal): Command {
  const until = ({ id, until: end }: ShownLease): string => `${id} until ${end}`
  const status = ({ status: now }: ShownLease, { id }: NamedValues): string => `${id} is ${now}`
  const summary = 'manage leases, which let a node publish certain packages even while it is cut off'
  return commandGroup('lease', summary, terminal, [
    operation(leaseResource, 'create', 'create <repository> <names...>', { says: until }),
    operation(leaseResource, 'list', 'list'),
    operation(leaseResource, 'renew', 'renew <id>', { says: until }),
    operation(leaseResource, 'end', 'end <id>', { says: status }),
    operation(leaseResource, 'recover', 'recover <id>', {
      says: (_, { id }) => `${id}: copies are accepted as soon as the peers can be reached`,
    }),
    operation(leaseResource, 'void', 'void <id> <names>', { says: status }),
  ])
}
