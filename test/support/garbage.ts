/** Collects garbage with the worker's side and the primary's side in one process. */
import {
  asStoreOwner,
  type CollectedGarbage,
  collectGarbage as collect,
  type GarbageOptions,
  type StoreOwnerParts,
} from '../../primary/packages/repositories/garbage.js'

export function collectGarbage(options: Omit<GarbageOptions, 'owner'> & StoreOwnerParts): Promise<CollectedGarbage> {
  return asStoreOwner(options, (owner) => collect({ ...options, owner }))
}
