/** Any registry that speaks a format's own protocol and can list itself. The format says how (`Format.inventory`). */
import { RegistryError } from '../../../protocol/errors.js'
import type { OtherRegistry, OtherRepository } from '../../../protocol/format/inventory.js'
import type { Format } from '../../../protocol/format.js'
import type { Source, SourceAddress, SourceKind, SourceRepository } from '../source.js'
import { refusalOf } from '../source-http.js'

/** One kind for each format that has an inventory, with the format's name. */
export function ownProtocolKinds(formats: readonly Format[]): SourceKind[] {
  return formats
    .filter(({ inventory }) => inventory !== undefined)
    .map((format) => ({
      name: format.name,
      title: `${format.title ?? format.name} registry`,
      detect: async (place) => (place.type === 'address' ? detect(format, place) : undefined),
    }))
}

/** The source's reader in the form that formats know. */
export function otherRegistry({ http, options }: SourceAddress, url: URL): OtherRegistry {
  return {
    url,
    options,
    requests: http.requests,
    document: async (address, request) => {
      const reply = await http.get(new URL(address, url), request)
      if (reply.status === 200) return reply
      if ([400, 404, 405, 406, 410].includes(reply.status)) return undefined
      throw refusalOf(reply)
    },
    stream: (address) => http.bytes(new URL(address, url)),
  }
}

async function detect(format: Format, place: SourceAddress): Promise<Source | undefined> {
  const inventory = await format.inventory?.()
  const found = await inventory?.repositories(otherRegistry(place, place.url))
  if (!inventory || !found) return undefined
  const byName = new Map(found.map((one) => [one.name ?? nameOf(one, format), one]))
  const registryOf = ({ name }: SourceRepository): OtherRegistry => {
    const url = byName.get(name)?.url
    if (!url) throw new RegistryError('missing', `The source has no repository ${name}`)
    return otherRegistry(place, url)
  }
  return {
    repositories: async () =>
      [...byName].map(([name, { refusal, losses }]) => ({ name, type: 'local', format: format.name, refusal, losses })),
    items: (repository) => inventory.files(registryOf(repository)),
    read: (_, item) => place.http.bytes(item.location ?? item.path, inventory.request?.(item)),
  }
}

/** The last segment of the address that says something, or else the name of the format. */
function nameOf({ url }: OtherRepository, format: Format): string {
  return url.pathname.split('/').findLast((segment) => !/^(?:|api|simple|index|v\d)$/.test(segment)) ?? format.name
}
