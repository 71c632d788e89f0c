/**
 * Remembers which member of a virtual repository has provided a file, so that the file is opened there, and so that the answer can be
 * repeated until that member's stamp changes, or anything in a member that takes precedence.
 */
import type { FileRecord } from '../records/packages.js'
import type { Repository } from '../repository.js'

export interface FoundFile<T> {
  member: Repository
  file: T
  /** Whether only the records of the local members can make another member provide the file. */
  isSettled: boolean
}

interface FileSource {
  member: Repository
  /** The members that take precedence, with their revisions when the search began. undefined: the answer is not settled. */
  before: readonly { member: Repository; revision: number }[] | undefined
}

export class FileSources {
  readonly #locals: readonly Repository[]
  readonly #sources = new WeakMap<object, FileSource>()

  /** `locals`: all that is asked before the remote members, in order. */
  constructor(locals: readonly Repository[]) {
    this.#locals = locals
  }

  async noting<T extends object>(search: () => Promise<FoundFile<T> | undefined>): Promise<FoundFile<T> | undefined> {
    const revisions = this.#locals.map((member) => ({ member, revision: member.revision ?? Number.NaN }))
    const found = await search()
    if (!found) return undefined
    const { member, file, isSettled } = found
    const place = this.#locals.indexOf(member)
    const before = place < 0 ? revisions : revisions.slice(0, place)
    this.#sources.set(file, { member, before: isSettled ? before : undefined })
    return found
  }

  memberOf(file: object): Repository | undefined {
    return this.#sources.get(file)?.member
  }

  stampOf(file: FileRecord): string | undefined {
    const source = this.#sources.get(file)
    const isUnchanged = source?.before?.every(({ member, revision }) => member.revision === revision)
    return isUnchanged ? source?.member.fileStamp?.(file) : undefined
  }
}
