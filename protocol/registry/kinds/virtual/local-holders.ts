/**
 * Remembers which local members of a virtual repository have records of a name or a path, whoever asks and whatever their rules say. A
 * request then asks only those members, so it costs the same with fifty members as with two. A member that has lost a file may still be
 * named, but one that has it is never left out.
 */

import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import { Memo } from '../../../runtime/memo.js'
import type { Metadata } from '../../../stores/metadata/metadata.js'

export type HoldingMembers = readonly RepositoryRecord[]

interface KnownHolders {
  members: HoldingMembers
  /** The moment of the metadata's clock before the records were read. */
  since: number
}

const NOBODY: HoldingMembers = []
const bytesOf = ({ members }: KnownHolders): number => 48 + (members.length > 1 ? 48 + 8 * members.length : 0)

export class LocalHolders {
  readonly #metadata: Pick<Metadata, 'clock' | 'package' | 'file'>
  readonly #members: HoldingMembers
  /** A list for each member with only that one in it. Nearly all names and paths share one of these. */
  readonly #alone: ReadonlyMap<RepositoryRecord | undefined, HoldingMembers>
  readonly #nameOf: (name: string) => string
  readonly #names = new Memo<KnownHolders>(bytesOf)
  readonly #paths = new Memo<KnownHolders>(bytesOf)

  /** `nameOf`: converts a package name to the spelling used in records. */
  constructor(
    metadata: Pick<Metadata, 'clock' | 'package' | 'file'>,
    members: HoldingMembers,
    nameOf: (name: string) => string = (name) => name,
  ) {
    this.#metadata = metadata
    this.#members = members
    this.#alone = new Map(members.map((member) => [member, [member]]))
    this.#nameOf = nameOf
  }

  isFor(members: HoldingMembers): boolean {
    return members.length === this.#members.length && members.every((member, place) => member === this.#members[place])
  }

  /** Does not wait. undefined: only `ofName` can tell. */
  knownOfName(name: string): HoldingMembers | undefined {
    return this.#known(this.#names, this.#nameOf(name))
  }

  /** Does not wait. undefined: only `ofPath` can tell. */
  knownOfPath(path: string): HoldingMembers | undefined {
    return this.#known(this.#paths, path)
  }

  async ofName(written: string): Promise<HoldingMembers> {
    const name = this.#nameOf(written)
    return this.#known(this.#names, name) ?? this.#read(this.#names, name, 'package')
  }

  async ofPath(path: string): Promise<HoldingMembers> {
    return this.#known(this.#paths, path) ?? this.#read(this.#paths, path, 'file')
  }

  #known(memo: Memo<KnownHolders>, key: string): HoldingMembers | undefined {
    if (this.#members.length === 0) return NOBODY
    const known = memo.get(key)
    return known && !this.#metadata.clock.hasChanged(key, known.since) ? known.members : undefined
  }

  async #read(memo: Memo<KnownHolders>, key: string, table: 'package' | 'file'): Promise<HoldingMembers> {
    const since = this.#metadata.clock.now
    // A snapshot may be unreadable at a node that is cut off. It fails only the requests that then ask it.
    const unread = new Set<RepositoryRecord>()
    const rows = await Promise.all(
      this.#members.map((member) => {
        const row: Promise<unknown> = this.#metadata[table](member.scope, key)
        return member.snapshot ? row.catch(() => unread.add(member)) : row
      }),
    )
    const found = this.#members.filter((_, place) => rows[place] !== undefined)
    // `filter` leaves room for more entries.
    const members = found.length > 1 ? found.slice() : (this.#alone.get(found[0]) ?? NOBODY)
    if (unread.size === 0) memo.set(key, { members, since })
    return members
  }
}
