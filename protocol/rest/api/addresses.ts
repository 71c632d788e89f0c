/** Tells users where the fleet answers. The signed records decide which nodes are members, and what each may hold. */
import { BlockList, isIPv4, isIPv6 } from 'node:net'
import { z } from 'zod'
import type { AddressBook } from '../../contract/wire/address-book.js'
import { noRepository } from '../../registry/access/refusal.js'
import { isWithinLimits } from '../../registry/access/rule.js'
import { clientUrl, type FleetMachine, machineList } from '../shapes/addresses.js'
import { endpoint } from './endpoint.js'
import type { ReadOptions } from './read-options.js'

export interface AddressParts extends Pick<ReadOptions, 'metadata' | 'gate' | 'members'> {
  addressBook: () => Promise<AddressBook>
}

/** Lengths of the prefixes that the machines of one office may have in common, the narrowest network first. */
const PREFIXES = { ipv4: [32, 24, 20, 16], ipv6: [64, 56, 48] }

export function addressesEndpoint(parts: AddressParts) {
  const { metadata, gate } = parts
  return endpoint({
    name: 'addresses.list',
    method: 'GET',
    path: '/api/v1/addresses',
    summary: 'The URLs at which clients reach the primary and the nodes',
    access: 'authenticated',
    query: z.strictObject({
      repositories: z.string().max(4096).optional().meta({ description: 'Keys, separated by commas' }),
    }),
    reply: machineList,
    handle: async ({ query, principal, request }) => {
      const wanted = [...new Set(query.repositories?.split(',').filter(Boolean))].map((key) => {
        const record = metadata.repository(key)
        if (!record || !gate.sees(principal, record)) throw noRepository(key)
        const members = parts.members(record).map((member) => member.record)
        return { key, records: [record, ...members.filter((member) => gate.sees(principal, member))] }
      })
      const book = await parts.addressBook()
      const nodes = book.nodes.flatMap(({ id, urls, site = null, remote = '', own6 = [] }) => {
        const node = metadata.access('node', id)
        if (!node || node.revoked) return []
        const lacking = wanted.filter(({ records }) => !records.every((one) => isWithinLimits(node.repositories, one)))
        const lacks = lacking.map(({ key }) => key)
        return { id, name: node.name, site, urls: wellFormed(urls), lacks, remote, own6 }
      })
      const near = inSameNetwork(
        request.remote,
        nodes.filter(({ lacks }) => lacks.length === 0),
      )
      const items = nodes.map((node): FleetMachine => {
        const { remote: _, own6: _own, ...shown } = node
        return { ...shown, is_primary: false, is_near: near.has(node) }
      })
      const primary = { id: null, name: 'primary', is_primary: true, site: null, lacks: [], is_near: false }
      return { items: [...items, { ...primary, urls: wellFormed(book.primary) }] }
    },
  })
}

function wellFormed(urls: readonly string[]): string[] {
  return urls.filter((url) => clientUrl.safeParse(url).success)
}

/** The nodes in the narrowest network around an address that has any. What the primary has seen counts before what a node says. */
export function inSameNetwork<T extends { remote: string; own6?: string[] }>(
  address: string,
  nodes: readonly T[],
): Set<T> {
  if (!isIPv4(address) && !isIPv6(address)) return new Set()
  const family = isIPv4(address) ? 'ipv4' : 'ipv6'
  for (const bits of PREFIXES[family]) {
    const network = new BlockList()
    network.addSubnet(address, bits, family)
    const seen = nodes.filter(({ remote }) => network.check(remote, family))
    const within =
      seen.length > 0 ? seen : nodes.filter(({ own6 = [] }) => own6.some((own) => network.check(own, family)))
    if (within.length > 0) return new Set(within)
  }
  return new Set()
}
