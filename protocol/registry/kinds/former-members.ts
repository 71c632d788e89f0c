/**
 * The adapter for format modules that were written when `Repository` had the members of `upstream`, `screen` and `virtual` itself. Every
 * kind extends `WithFormerMembers`, so such a module still finds them. They are in no type that Cairn's own code sees; only the published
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

type FormerOwners = Pick<Repository, keyof typeof FORMER_MEMBERS>

export abstract class WithFormerMembers implements FormerOwners {
  abstract readonly upstream: Repository['upstream']
  abstract readonly screen: Repository['screen']
  abstract readonly virtual: Repository['virtual']

  static {
    for (const owner of ['upstream', 'screen', 'virtual'] as const)
      for (const name of FORMER_MEMBERS[owner])
        Object.defineProperty(WithFormerMembers.prototype, name, {
          get(this: FormerOwners): unknown {
            const object = this[owner]
            const value: unknown = object && Reflect.get(object, name)
            return typeof value === 'function' ? value.bind(object) : value
          },
        })
  }
}
