/** Finds the repositories that have the packages which another package needs. */
import { z } from 'zod'
import { CatalogueView } from '../catalogue/view.js'
import { RegistryError } from '../errors.js'
import type { Principal } from '../ports.js'
import type { RepositoryRecord } from '../records/repositories.js'
import { type ApiEndpoint, endpoint } from './endpoint.js'
import type { ReadOptions } from './read-options.js'
import { packagePlaceList } from './shapes/search.js'

const MOST = 500

export function placesEndpoint(reads: ReadOptions): ApiEndpoint {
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
      const candidates = [repository, ...others(reads, repository, principal)]
      const views = candidates.map((record) => CatalogueView.ofStored(reads, record, principal))
      const items = await Promise.all(
        body.packages.map(async (name) => ({ package: name, repository: await placeOf(views, name) })),
      )
      return { items }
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

async function placeOf(views: readonly CatalogueView[], name: string): Promise<string | null> {
  for (const view of views) if (await has(view, name)) return view.repository.key
  return null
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
