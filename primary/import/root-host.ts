/**
 * A source that served one repository at the root of its host does not tell that host's name, so its repository gets the root of every host.
 * There, the keys of other repositories come first. The plan therefore asks for the name, and the last round looks for what is hidden.
 */
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { Addresses } from '../../protocol/registry/serving/addresses.js'
import { EVERY_HOST } from '../../protocol/registry/serving/other-names.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ImportParts } from './parts.js'
import type { SourceRepository } from './source.js'
import { requestFor } from './verify/sides.js'

export const ASK_FOR_HOST =
  'Which host name do its clients use? Write that name in place of "*" under hosts, or plan again with --option host=NAME. With "*" it takes the root of every host, also of Cairn\'s own'

/** `named`: the plan's option `host`, with commas between several. */
export function hostsOf({ settings }: SourceRepository, named = ''): string[] {
  const given = named.split(',').flatMap((host) => host.trim() || [])
  return (settings?.hosts ?? []).flatMap((host) => (host === EVERY_HOST && given.length > 0 ? given : host))
}

/** For each repository whose name takes the addresses of some packages, one of those packages. A host of its own has no such conflict. */
export async function hiddenAtRoot(parts: ImportParts, record: RepositoryRecord): Promise<string[]> {
  const { metadata, formats, registry } = parts
  const root = formats.find(({ name }) => name === record.format)?.root
  if (root === undefined || record.type !== 'local' || record.hosts?.join() !== EVERY_HOST) return []
  const addresses = new Addresses(metadata, formats, () => undefined)
  const hidden: string[] = []
  for (const name of new Set(metadata.repositories().flatMap(({ key, formerNames = [] }) => [key, ...formerNames]))) {
    const [found] = await registry.recorded(record).packages({ prefix: `${name}/`, limit: 1 })
    if (!found) continue
    const url = new URL(`http://old.invalid/${root}/${found.name}/`)
    const address = addresses.of(requestFor(parts, url, AbortSignal.any([])))
    if (address instanceof RegistryError || address?.name !== undefined) hidden.push(found.name)
  }
  return hidden
}
