/**
 * The published types of `cairn/format`: those of format.ts, and the members that `Repository` had in earlier releases. Modules still find
 * these at run time (protocol/registry/kinds/former-members.ts). tsconfig.json leaves this file out, so that Cairn's own code cannot use them.
 */

import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { RemoteUpstream } from '../../protocol/format/remote-upstream.js'
import type { FileProvider, Repository, SingleRepository, VirtualMembers } from '../../protocol/format/repository.js'
import type { Screen } from '../../protocol/format/screen.js'
import type { FORMER_MEMBERS } from '../../protocol/registry/kinds/former-members.js'

export * from './format.js'

type Former<Owner, Name extends keyof Owner> = Readonly<Partial<Pick<Owner, Name>>>
type FormerNames = typeof FORMER_MEMBERS

/** Modules know no `SingleRepository`, so their members are of the type that they can name. */
interface FormerVirtual extends Omit<VirtualMembers, 'members' | 'answering' | 'providerOf' | 'agreesWith'> {
  readonly members: readonly Repository[]
  answering(name: string, isListed?: (member: Repository) => Promise<boolean>): Promise<readonly Repository[]>
  providerOf(file: FileRecord): FormerProvider | undefined
  agreesWith(provider: FormerProvider): boolean
}

type FormerProvider = Omit<FileProvider, 'member'> & { member: Repository }

declare module '../../protocol/format/repository.js' {
  interface RepositoryReads
    extends Former<RemoteUpstream<Repository>, FormerNames['upstream'][number]>,
      Former<Screen, FormerNames['screen'][number]>,
      Former<FormerVirtual, FormerNames['virtual'][number]> {}

  /** Only hosted and remote repositories have these. */
  interface Repository {
    readonly restriction?: MemberRestriction | undefined
    readonly whole?: Repository | undefined
    readonly licenceOf?: SingleRepository['licenceOf']
    readonly ready?: SingleRepository['ready']
    readonly fileStamp?: SingleRepository['fileStamp']
    readonly revision?: number
  }
}
