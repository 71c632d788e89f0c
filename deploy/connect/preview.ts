/** Shows planned changes without secrets. Only the entries that change are shown, since the rest of a line may hold other passwords. */
import type { FileEdit } from './edits.js'
import type { ConnectJournal } from './journal.js'
import { type PlannedFile, plannedText } from './plan.js'
import { withoutSecrets } from './secrets.js'

export interface FilePreview {
  path: string
  action: 'create' | 'change' | 'remove' | 'keep'
  /** Each line begins with + or -. */
  lines: string[]
  notes: string[]
}

const MADE_PRIVATE = 'It holds a token, so other users can no longer read it.'
/** A large fleet has entries for each of its addresses. */
const MAX_LINES = 40

export function previewOf(planned: PlannedFile, journal: ConnectJournal): FilePreview {
  const { file, edit } = planned
  const text = plannedText(planned)
  const closing = planned.holdsToken && file.isReadByOthers ? [MADE_PRIVATE] : []
  if (text === file.text) return { path: file.path, action: 'keep', lines: [], notes: edit ? closing : planned.notes }
  const last = journal.files[file.path]
  const [old, now] = [
    [...linesOf(last, 'after'), ...linesOf(edit, 'before')],
    [...linesOf(last, 'before'), ...linesOf(edit, 'after')],
  ]
  const lines = [
    ...old.filter((line) => !now.includes(line) && (edit || !text?.includes(line))).map((line) => `- ${line}`),
    ...now
      .filter((line) => !old.includes(line) || !file.text?.includes(line))
      .filter((line) => text?.includes(line))
      .map((line) => `+ ${line}`),
  ]
  return {
    path: file.path,
    action: file.text === undefined ? 'create' : text === undefined ? 'remove' : 'change',
    lines: text === undefined ? [] : lines.map(withoutSecrets),
    notes: [...planned.notes, ...closing],
  }
}

export function previewText({ path, action, lines, notes }: FilePreview): string[] {
  if (action === 'keep' && notes.length === 0) return []
  const more = lines.length > MAX_LINES ? [`… and ${lines.length - MAX_LINES} more lines, which --json shows`] : []
  return ['', `${path} (${action})`, ...[...lines.slice(0, MAX_LINES), ...more, ...notes].map((line) => `  ${line}`)]
}

function linesOf(edit: FileEdit | undefined, side: 'before' | 'after'): string[] {
  if (edit?.after.startsWith('-----BEGIN CERTIFICATE')) return []
  const shown = edit?.entries.filter(({ isSection, after }) => !isSection || after.startsWith('[')) ?? []
  return shown.flatMap((entry) => entry[side]?.trimEnd().split(/\r?\n/) ?? [])
}
