/**
 * `cairn connect --refresh`, which a timer runs. It moves the clients when the network has changed or their node fails, and renews their
 * tokens when that is due. Otherwise it only asks their node how it is, so that a fleet of laptops costs the registry little.
 */
import { createHash } from 'node:crypto'
import { networkInterfaces } from 'node:os'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { credentialFor } from '../credentials.js'
import { isRenewalDue } from '../login/machine.js'
import type { Terminal } from '../terminal.js'
import type { ConnectFlags } from './flags.js'
import { readJournal } from './journal.js'
import { probe } from './probe.js'

/** The flags that repeat the last connection, or undefined if nothing has to be done. */
export async function refreshFlags(flags: ConnectFlags, terminal: Terminal): Promise<ConnectFlags | undefined> {
  const { connection } = readJournal(terminal)
  if (!connection) throw new RegistryError('missing', 'This machine is not connected; run `cairn connect` first')
  const { registry, url, fleet, network, isAnonymous, allowsHttp, clients } = connection
  const login = isAnonymous ? undefined : await credentialFor(registry, terminal)
  if (network === networkMark() && !(login && isRenewalDue(login, Date.now()))) {
    const { health, problem } = await probe(url)
    if (health?.fleet === fleet && problem === undefined) return undefined
  }
  return { ...flags, url: registry, client: clients, anonymous: isAnonymous, allowHttp: allowsHttp, yes: true }
}

/** Changes when the machine joins another network. Of an IPv6 address only the network counts, because the rest changes daily. */
export function networkMark(): string {
  const own = Object.entries(networkInterfaces())
    .filter(([name]) => !/^(?:veth|docker|br-)/.test(name))
    .flatMap(([, addresses = []]) => addresses.filter(({ internal }) => !internal))
  const networks = new Set(own.map(({ address }) => address.split(':').slice(0, 3).join(':')))
  return createHash('sha256')
    .update([...networks].sort().join())
    .digest('hex')
    .slice(0, 16)
}
