/** The types of repositories, and the words that other registries have for them. REST, commands and files all read a type through here. */
import { z } from 'zod'
import type { RepositoryType } from '../../contract/records/repositories.js'

export const REPOSITORY_TYPES = ['local', 'remote', 'virtual'] as const satisfies readonly RepositoryType[]

const SYNONYMS: Readonly<Record<RepositoryType, readonly string[]>> = {
  local: ['hosted'],
  remote: ['proxy', 'mirror', 'cache'],
  virtual: ['group'],
}

export const OTHER_TYPE_NAMES: readonly string[] = Object.values(SYNONYMS).flat()

/** Capitals make no difference. Returns anything that names no type as it is. */
export function ownTypeName<T>(given: T): T | RepositoryType {
  const word = typeof given === 'string' ? given.toLowerCase() : ''
  return REPOSITORY_TYPES.find((type) => type === word || SYNONYMS[type].includes(word)) ?? given
}

/** A type in a request or a file. */
export const givenRepositoryType = z.preprocess((given: string) => ownTypeName(given), z.enum(REPOSITORY_TYPES))
