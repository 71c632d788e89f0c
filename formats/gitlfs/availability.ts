/**
 * Finds out which objects of a batch can be downloaded. `git lfs prune --verify-remote` deletes its own copy of every object that is offered,
 * so an object is offered only if it is stored here, or if an upstream has just offered it.
 */

import type { FileRecord } from '../../protocol/contract/records/packages.js'
import { hasUpstream, type Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { ignoreOutage, isOutage } from '../../protocol/registry/kinds/checks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { objectPath, type PlacedObject } from './paths.js'
import { askForObjects } from './upstream.js'

/** `pushed` and `fetched`: the object is recorded in a local or in a remote repository, but its bytes are not on this machine. */
export type Holding = 'here' | 'pushed' | 'fetched' | 'unknown'

/** Asks no upstream. Throws if a rule refuses the object, and `missing` if its bytes are lost. */
export async function holdingOf(repository: Repository, held: Repository, path: string): Promise<Holding> {
  const file = await (hasUpstream(repository) ? held.file(path).catch(ignoreOutage) : repository.file(path))
  if (!file) return 'unknown'
  if (await held.open(file).catch(ignoreOutage)) return 'here'
  const host = await hostOf(repository, file)
  if (!host) return 'fetched'
  if (!(await host.target?.hasLost(file))) return 'pushed'
  throw new RegistryError('missing', `${repository.key} has lost the bytes of this object. Push it again`)
}

/**
 * Sends one batch to each upstream, and returns a function that tells whether an object can be had, or an upstream's reason why not. That
 * function throws if no upstream has offered the object and one has given no answer.
 */
export async function askUpstreams(
  call: RouteCall<unknown>,
  objects: readonly PlacedObject[],
): Promise<(object: PlacedObject, holding: Holding) => Promise<boolean | RegistryError>> {
  const byPath = new Map(objects.map((object) => [objectPath(object), object]))
  const asking = call.consult([...byPath.keys()], async (ask, told) => {
    const wanted = told.flatMap((path) => byPath.get(path) ?? [])
    const offers = await askForObjects(ask, wanted).catch(outageIn)
    return { told: new Set(told), offers }
  })
  const answers = await asking.catch(outageIn)
  return async (object, holding) => {
    // A node that is cut off relies on the primary's record, and may get the bytes from its peers.
    if (answers instanceof RegistryError && holding === 'fetched') return true
    if (answers instanceof RegistryError) throw answers
    const path = objectPath(object)
    const said = answers
      .filter(({ told }) => told.has(path))
      .map(({ offers }) => (offers instanceof RegistryError ? offers : offers.get(object.oid)))
    if (said.includes(true)) return true
    const failure = said.find(isOutage)
    if (failure) throw failure
    // Questions leave out more names than downloads do, such as those of unrelated local repositories, so the download itself decides.
    if (said.length < answers.length) return (await call.repository.fileOrArrival(path)) !== undefined
    return said[0] ?? false
  }
}

/** The local repository that has the file; undefined: it is an upstream's. */
async function hostOf(repository: Repository, { path }: FileRecord): Promise<Repository | undefined> {
  if (repository.record.type === 'local') return repository
  const local = repository.virtual?.narrowed(({ type }) => type === 'local')
  const file = await local?.file(path)
  return file && (local?.virtual?.providerOf(file)?.member ?? local)
}

/** For `catch`: an outage becomes the result, and every other error is thrown again. */
export function outageIn(error: unknown): RegistryError {
  if (isOutage(error)) return error
  throw error
}
