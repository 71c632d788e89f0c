/**
 * The adapter for format modules that were written when `Repository` had the members of `upstream`, `screen` and `virtual` itself. Each
 * kind calls `keepFormerMembers`, so such a module still finds them. They are in no type that Cairn's own code sees; only the published
 * types add them (deploy/format-modules/types.ts).
 */
import type { Repository } from '../../format/repository.js'

/** The object that has each former member now. */
export const FORMER_MEMBERS = {
  upstream: [
    'freshness',
    'revalidating',
    'packageOf',
    'renew',
    'unlessAway',
    'isSilent',
    'askDates',
    'readAllSections',
    'identify',
  ],
  screen: ['judge', 'withLicence', 'withPackages'],
  virtual: [
    'members',
    'hasRemoteMember',
    'readableMembers',
    'isBeyondStamps',
    'answering',
    'merged',
    'narrowed',
    'providerOf',
    'agreesWith',
    'hasReadOnly',
  ],
} as const

type FormerOwner = keyof typeof FORMER_MEMBERS

/** `owners`: the objects that this kind can have. A module may tell the kinds apart by `'members' in repository`. */
export function keepFormerMembers({ prototype }: { prototype: Repository }, ...owners: FormerOwner[]): void {
  for (const owner of owners)
    for (const name of FORMER_MEMBERS[owner])
      Object.defineProperty(prototype, name, {
        get(this: Repository): unknown {
          const object = this[owner]
          const value: unknown = object && Reflect.get(object, name)
          return typeof value === 'function' ? value.bind(object) : value
        },
      })
}
