/**
 * The changes to a user's files. Each file is planned from what it would hold without the last connection, so old addresses and tokens
 * never pile up, and one undo is enough after any number of moves.
 */
import { isDeepStrictEqual } from 'node:util'
import type { SettingsEntry, SettingsFile } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Home } from '../platform/home.js'
import { formerAccess, makePrivate, restoreAccess } from '../platform/private-file.js'
import { edited, type FileEdit, reverted } from './edits.js'
import { type ConnectJournal, type LastConnection, readJournal, withJournalLock, writeJournal } from './journal.js'
import { hasSecret } from './secrets.js'
import {
  missingFolders,
  openUserFile,
  refuseSharedFile,
  removeEmptyFolders,
  type UserFile,
  writeUserFile,
} from './user-file.js'

export interface PlannedFile {
  file: UserFile
  /** The text without the entries of the last connection. */
  original: string | undefined
  /** undefined: the file is only restored. */
  edit: FileEdit | undefined
  wanted: SettingsEntry[]
  /** The file gets a token, or keeps one of the last connection, so only its owner may read it. */
  holdsToken: boolean
  notes: string[]
}

export class FilePlan {
  readonly #journal: ConnectJournal
  readonly #files = new Map<string, PlannedFile>()

  constructor(journal: ConnectJournal) {
    this.#journal = journal
  }

  get files(): PlannedFile[] {
    return [...this.#files.values()]
  }

  /** Plans all files of a client, or throws `invalid` and plans none. */
  add(files: readonly SettingsFile[]): void {
    const planned = files.map(({ path, syntax, entries, note }) =>
      naming(path, (): PlannedFile => {
        const spelled = this.#spelling(path)
        const known = this.#files.get(spelled) ?? this.#restored(spelled)
        const wanted = [...known.wanted, ...entries]
        const holdsToken =
          known.holdsToken || entries.some(({ text }) => hasSecret(typeof text === 'string' ? text : text(undefined)))
        if (holdsToken) refuseSharedFile(known.file)
        return { ...known, wanted, holdsToken, edit: edited(known.original, syntax, wanted), notes: note ? [note] : [] }
      }),
    )
    for (const one of planned) this.#files.set(one.file.path, one)
  }

  /** Plans to take the last connection out of a file. Throws `invalid`. */
  restore(path: string): void {
    this.#files.set(
      path,
      naming(path, () => this.#restored(path)),
    )
  }

  /** Throws `conflict`, and writes nothing, if a file has changed since it was planned. */
  apply(home: Home, connection: LastConnection): void {
    withJournalLock(home, () => {
      const journal = readJournal(home)
      if (
        !isDeepStrictEqual(journal, this.#journal) ||
        this.files.some(({ file }) => openUserFile(file.path).text !== file.text)
      )
        throw new RegistryError('conflict', 'The files have changed in the meantime; run the command again')
      journal.connection = connection
      for (const planned of this.files) write(planned, journal, home)
      writeJournal(home, journal)
      if (!connection) removeEmptyFolders(journal.folders)
    })
  }

  /** Variables may name one file in different cases of letters on Windows. */
  #spelling(path: string): string {
    const known = process.platform === 'win32' ? [...this.#files.keys(), ...Object.keys(this.#journal.files)] : []
    return known.find((one) => one.toLowerCase() === path.toLowerCase()) ?? path
  }

  #restored(path: string): PlannedFile {
    const file = openUserFile(path)
    const last = this.#journal.files[path]
    const { text, kept } = last ? reverted(file.text, last) : { text: file.text, kept: [] }
    const notes = kept.map((name) => `You have changed ${name} since, so it stays.`)
    const holdsToken = last?.entries.some(({ after }) => hasSecret(after) && text?.includes(after)) ?? false
    return { file, original: text, edit: undefined, wanted: [], holdsToken, notes }
  }
}

export function plannedText({ edit, original }: PlannedFile): string | undefined {
  return edit?.after ?? original
}

/** After each of these steps, the journal can undo what the file holds. The file is private before it gets a token. */
function write(planned: PlannedFile, journal: ConnectJournal, home: Home): void {
  const { file, original, edit, holdsToken } = planned
  const isChanged = plannedText(planned) !== file.text
  journal.folders = [...new Set([...journal.folders, ...missingFolders(file.path)])]
  const access =
    journal.files[file.path]?.access ??
    (holdsToken && file.text !== undefined ? formerAccess(file.path, home) : undefined)
  if (isChanged && original !== file.text) writeUserFile(file, edit ? (original ?? '') : original)
  if (edit) journal.files[file.path] = { ...edit, ...(holdsToken && access !== undefined && { access }) }
  else delete journal.files[file.path]
  writeJournal(home, journal)
  if (holdsToken && file.text === undefined) writeUserFile(file, '')
  if (holdsToken) makePrivate(file.path, home)
  if (isChanged && edit) writeUserFile(file, edit.after)
  if (!holdsToken && access !== undefined && plannedText(planned) !== undefined) restoreAccess(file.path, access, home)
}

/** Names the file in the errors of working on it. */
export function naming<T>(path: string, work: () => T): T {
  try {
    return work()
  } catch (cause) {
    if (!(cause instanceof RegistryError || (cause instanceof Error && 'syscall' in cause))) throw cause
    throw new RegistryError('invalid', `${path} cannot be changed: ${cause.message}`, { cause })
  }
}
