/** Composes a registry that looks ahead: the one for clients, a second one that answers its guesses, and the watcher between them. */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Lifetime } from '../../runtime/lifetime.js'
import { LookAhead, type LookAheadParts } from '../ahead/look-ahead.js'
import { notGuessed } from '../kinds/not-guessed.js'
import { RecordedRepository } from '../kinds/recorded.js'
import { GUESSED_LISTINGS_BYTES, type GuessParts } from '../kinds/remote/guessing.js'
import { ListingCache } from '../kinds/remote/listings.js'
import { Registry } from './registry.js'
import type { RegistryOptions } from './registry-options.js'

export interface AheadOptions extends Omit<GuessParts, 'listings'>, Omit<LookAheadParts, 'answer' | 'nextIn'> {
  life: Pick<Lifetime, 'onClose' | 'following'>
}

export interface RegistryAhead {
  registry: Registry
  /** undefined: nothing is guessed. */
  guesses: Registry | undefined
}

/** Guesses render no indexes, and their replies are never repeated. */
const NO_MEMORY = { indexes: 1024, replies: 1024 }

/** Without `ahead`, nothing is guessed. */
export function openRegistry(options: RegistryOptions, ahead: AheadOptions | undefined): RegistryAhead {
  if (!ahead) return { registry: new Registry(options), guesses: undefined }
  const nextIn: LookAheadParts['nextIn'] = (record) => {
    const { nextRequests, grammar = {} } = options.formats.find(({ name }) => name === record.format) ?? {}
    if (!nextRequests) return undefined
    return async (principal, source) => {
      const current = options.metadata.scope(record.scope) ?? refuse()
      return (await nextRequests())({ ...source, grammar, repository: guesses.repository(current, principal) })
    }
  }
  const answer: LookAheadParts['answer'] = (principal, request) => guesses.handleFor(principal, request)
  const lookAhead = new LookAhead({ ...ahead, nextIn, answer })
  ahead.life.onClose(async () => lookAhead.close())
  ahead.life.following(() => lookAhead.settle())
  const registry = new Registry({ ...options, ahead: lookAhead })
  const parts = { ...ahead, listings: new ListingCache(GUESSED_LISTINGS_BYTES) }
  const open = (record: RepositoryRecord) => {
    const real = registry.recorded(record)
    return real instanceof RecordedRepository ? real.guessing(parts) : refuse()
  }
  // Everything that counts, records, signs or forwards is left out.
  const { metadata, access, formats, holds, holders, reasons, advisories, nowMs, onError } = options
  const guesses: Registry = new Registry({
    ...{ metadata, access, formats, open, onError, accounts: refuse, memory: NO_MEMORY, answersGuesses: true },
    ...(holds && { holds }),
    ...(holders && { holders }),
    ...(reasons && { reasons }),
    ...(advisories && { advisories }),
    ...(nowMs && { nowMs }),
  })
  return { registry, guesses }
}

function refuse(): never {
  throw notGuessed()
}
