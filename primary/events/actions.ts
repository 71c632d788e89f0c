/**
 * Translates a change into the action that a person would name, such as publishing a version. Events, the audit trail and the history of a
 * package all start from this translation, and agree on which actions are only a part of another one.
 */

import type { Change } from '../../protocol/contract/records/changes.js'
import { isMark, REVIEW_PATH } from '../../protocol/stores/metadata/review-mark.js'
import type { EventType } from './event.js'

export type VersionActionType = Exclude<
  Extract<EventType, `${'version' | 'files' | 'tag'}.${string}`>,
  'version.blocked' | 'version.affected' | 'version.cached'
>

export interface VersionAction {
  type: VersionActionType
  package: string
  /** null: a tag was removed. */
  version: string | null
  tag?: string
  /** The files that were added to a version, or removed from it. */
  paths?: string[]
  /** The reason of a review. */
  reason?: string
}

/** Some clients send each file of a version by itself. Files that follow within this time belong to the same upload. */
const UPLOAD_MS = 600_000
const MOVING_TAGS = ['version.published', 'version.held', 'version.removed', 'version.restored']

/** What a change did to the files and tags of a version. undefined: nothing that people see. A decision of a review changes neither. */
export function actionOf(change: Change): VersionAction | undefined {
  if ('note' in change && change.note && change.note.outcome !== 'held') return undefined
  switch (change.kind) {
    case 'publish':
      return { type: 'version.published', package: change.manifest.package, version: change.manifest.version }
    case 'add': {
      const paths = change.files.filter((file) => !isMark(file)).map(({ path }) => path)
      return paths.length > 0 ? { type: 'files.added', ...versionIn(change), paths } : undefined
    }
    case 'withdraw':
      if (change.path === REVIEW_PATH) return undefined
      return { type: 'files.removed', ...versionIn(change), paths: [change.path] }
    case 'remove':
      return { type: 'version.removed', ...versionIn(change) }
    case 'restore':
      return { type: 'version.restored', ...versionIn(change) }
    case 'tag':
      return { type: 'tag.moved', ...versionIn(change), tag: change.tag }
    default:
      return undefined
  }
}

/** What a change means for the review of a version, which is named as people know it. */
export function reviewActionOf(change: Change): VersionAction | undefined {
  const note = 'note' in change ? change.note : undefined
  return note && { type: `version.${note.outcome}`, ...versionIn(note.shown), reason: note.reason }
}

/**
 * Whether an action is only a part of another one in the same request. Tags move with a version that appears or disappears; files that are
 * replaced are not removed; and several files that are removed together are named once. `request`: its actions on one package, with `action`.
 */
export function isImplied<Action extends { type: string; version: unknown }>(
  action: Action,
  request: readonly Action[],
): boolean {
  if (action.type === 'tag.moved') return request.some(({ type }) => MOVING_TAGS.includes(type))
  if (action.type !== 'files.removed') return false
  const alike = request.filter(({ version }) => version === action.version)
  return alike.some(({ type }) => type === 'files.added') || alike.find(({ type }) => type === action.type) !== action
}

/** Whether files that arrived at `at` complete an upload whose earlier files arrived at `before`. Both are ISO 8601. */
export function isSameUpload(before: string | undefined, at: string): boolean {
  return before !== undefined && Date.parse(at) - Date.parse(before) < UPLOAD_MS
}

function versionIn(named: Pick<VersionAction, 'package' | 'version'>): Pick<VersionAction, 'package' | 'version'> {
  return { package: named.package, version: named.version }
}
