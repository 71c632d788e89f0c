/** Finds the repositories that have the packages which another package needs. */
import { z } from 'zod'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { MANY_REPOSITORIES } from '../../registry/catalogue/candidates.js'
import { CatalogueView } from '../../registry/catalogue/view.js'
import { RegistryError } from '../../runtime/errors.js'
import { packagePlaceList } from '../shapes/search.js'
import { endpoint } from './endpoint.js'
import type { ReadOptions } from './read-options.js'

const MOST = 500

export function placesEndpoint(reads: ReadOptions) {
  return endpoint({
    name: 'places.find',
    method: 'POST',
    path: '/api/v1/repositories/{key}/places',
    summary: 'Finds packages by their names: here if possible, else in another repository of the same format',
    access: { repository: 'see' },
    asks: true,
    body: z.strictObject({ packages: z.array(z.string().min(1).max(1024)).max(MOST) }),
    reply: packagePlaceList,
    handle: async ({ repository, principal, body }) => {
      const candidatesFor = await narrowed(reads, others(reads, repository, principal), body.packages)
      const views = new Map<RepositoryRecord, CatalogueView>()
      const placeOf = async (name: string) => {
        for (const record of [repository, ...candidatesFor(name)]) {
          const view = views.get(record) ?? CatalogueView.ofStored(reads, record, principal)
          views.set(record, view)
          if (await has(view, name)) return record.key
        }
        return null
      }
      const items = body.packages.map(async (name) => ({ package: name, repository: await placeOf(name) }))
      return { items: await Promise.all(items) }
    },
  })
}

/** Virtual repositories come first, because clients use them. */
function others({ metadata, gate }: ReadOptions, asked: RepositoryRecord, principal: Principal): RepositoryRecord[] {
  return metadata
    .repositories()
    .filter(
      (record) =>
        record.format === asked.format &&
        record.key !== asked.key &&
        gate.sees(principal, record) &&
        gate.stale(record) === undefined,
    )
    .sort((a, b) => Number(b.type === 'virtual') - Number(a.type === 'virtual'))
}

/**
 * Returns a function that names the repositories that may have a package. Among many, the catalogue chooses them, since a package that
 * none has would otherwise cost a look-up in each. The catalogue may lack what was published in the last seconds.
 */
async function narrowed(
  { catalogue, members, formats }: ReadOptions,
  records: readonly RepositoryRecord[],
  names: readonly string[],
): Promise<(name: string) => readonly RepositoryRecord[]> {
  if (records.length < MANY_REPOSITORIES || !catalogue.isComplete) return () => records
  const spelled = formats.find(({ name }) => name === records[0]?.format)?.grammar?.name ?? ((name: string) => name)
  const behind = records.map((record) => members(record).map((member) => member.record.scope))
  const holders = await catalogue.texts.scopesOf(names.map(spelled), behind.flat())
  return (name) => {
    const scopes = holders.get(spelled(name))
    return scopes ? records.filter((_, i) => behind[i]?.some((scope) => scopes.has(scope))) : []
  }
}

/** Asks no upstream: what is not recorded on this machine counts as absent. */
async function has(view: CatalogueView, name: string): Promise<boolean> {
  const sees = view.maySee(name)
  if (sees === false) return false
  try {
    const entry = await view.repository.package(name)
    return entry !== undefined && entry.versions > 0 && (sees || (await view.package(name)) !== undefined)
  } catch (error) {
    if (error instanceof RegistryError) return false
    throw error
  }
}
