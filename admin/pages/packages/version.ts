/** One version of a package as REST describes it, and how pages name it and mark its state. */
import type { z } from 'zod'
import type { versionList, versionRowShape, versionShape } from '../../../protocol/rest/shapes/packages.js'
import { REFUSAL_WORDS } from '../../../protocol/rest/shapes/refusal-words.js'
import { type Content, type Html, html } from '../../html.js'
import { moment } from '../../table.js'

export type VersionRow = z.output<typeof versionRowShape>
export type VersionPage = z.output<typeof versionList>
export type PackageVersion = z.output<typeof versionShape>

export function isDigest(version: string): boolean {
  return /^sha\d+:/.test(version)
}

/** The versions of a model are the ids of its commits. */
function isCommit(version: string): boolean {
  return /^[0-9a-f]{40}$/.test(version)
}

/** Abbreviates a digest, or the id of a commit. */
export function shortened(version: string): string {
  return isDigest(version) ? `${version.slice(0, 19)}…` : isCommit(version) ? version.slice(0, 7) : version
}

/** The name to show for a version. For an image or a model, this is a tag, or the beginning of its digest or commit. */
export function nameOf({ version, tags }: Pick<VersionRow, 'version' | 'tags'>): string {
  return isDigest(version) || isCommit(version) ? (tags[0] ?? shortened(version)) : version
}

/** Helm charts are recorded under digests, too, but have no layers. A refused index has no parts, only platforms. */
export function isImage({ id, facts, parts, platforms }: PackageVersion): boolean {
  return isDigest(id) && facts.layers.length + parts.length + platforms.length > 0
}

/** Crosses out what nobody can get, and says why. */
export function unlessRefused(refusal: VersionRow['refusal'], name: Content): Html {
  if (refusal === null) return html`${name}`
  const until = refusal.until !== null && html` until ${moment(refusal.until)}`
  return html`<s>${name}</s> <span class="tag bad">${REFUSAL_WORDS[refusal.rule]}${until}</span> <small>${refusal.reason}</small>`
}

export interface VersionState {
  word: string
  tone: 'bad' | 'wait'
  reason: string
}

/** Why clients do not get a version, or avoid it. undefined: the version is usable without reservation. */
export function stateOf({ refusal, withdrawn, deprecated }: VersionRow): VersionState | undefined {
  if (refusal)
    return {
      word: REFUSAL_WORDS[refusal.rule],
      tone: refusal.until || refusal.rule === 'held' ? 'wait' : 'bad',
      reason: refusal.reason,
    }
  if (withdrawn !== null)
    return { word: 'yanked', tone: 'bad', reason: withdrawn || 'Clients no longer choose this version by themselves.' }
  if (deprecated !== null)
    return { word: 'deprecated', tone: 'wait', reason: deprecated || 'Its publisher advises against this version.' }
  return undefined
}

/** The name of a version, crossed out if it is refused or discouraged, followed by its state and its other tags. */
export function marked(version: VersionRow, name: Content, mostTags = 8): Html {
  const state = stateOf(version)
  const tags = version.tags.filter((tag) => tag !== nameOf(version))
  const more = tags.length > mostTags && html` <span class="tag">+${tags.length - mostTags}</span>`
  return html`${state ? html`<s>${name}</s> <span class="tag ${state.tone}">${state.word}</span>` : name}${tags.slice(0, mostTags).map((tag) => html` <span class="tag good">${tag}</span>`)}${more}`
}

/** Truncates a publisher's text, which can have any length. */
export function clipped(text: string, most = 300): string {
  return text.length > most ? `${text.slice(0, most).replace(/(?<!\s)\s+\S{0,30}$/, '')} …` : text
}
