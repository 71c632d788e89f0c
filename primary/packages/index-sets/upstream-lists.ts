/** The lists of packages in the sets of upstreams. An upstream may offer one list in several forms, such as with gzip and with xz. */

import type { MergeSupport } from '../../../protocol/format/index-set.js'
import { ignoreMissing } from '../../../protocol/registry/kinds/checks.js'
import { easiestForm } from '../../../protocol/registry/kinds/unpack-list.js'
import type { RecordedSet } from './upstream-sets.js'

export interface UpstreamList {
  set: RecordedSet
  /** Path of the list here. */
  list: string
  /** Paths of all forms. */
  paths: string[]
  /** Paths of the forms that can be merged. */
  texts: string[]
}

/** Bytes of a list that takes little time to merge. */
const SHORT = 1024 * 1024

export function listsIn(set: RecordedSet, merging: MergeSupport): UpstreamList[] {
  const found = new Map<string, UpstreamList>()
  for (const path of set.lists.keys()) {
    const part = merging.partOf(path)
    if (!part) continue
    const known = found.get(part.list) ?? { set, list: part.list, paths: [], texts: [] }
    found.set(part.list, known)
    known.paths.push(path)
    if (part.isText) known.texts.push(path)
  }
  return [...found.values()]
}

export function isShort({ set, texts }: UpstreamList): boolean {
  return texts.some((path) => (set.lists.get(path)?.size ?? Number.POSITIVE_INFINITY) <= SHORT)
}

export function isUsed({ set, paths }: UpstreamList): boolean {
  return paths.some((path) => set.isUsed(path))
}

/** The form of a list that is unpacked with the least effort, if possible one that clients use. Upstreams name forms that they do not have. */
export async function readableForm({ set, texts }: UpstreamList): Promise<string | undefined> {
  const used = texts.filter((path) => set.isUsed(path))
  let forms = (used.length > 0 ? used : texts).map((path) => ({ path }))
  for (let form = easiestForm(forms); form; form = easiestForm(forms)) {
    const { path } = form
    if (set.isUsed(path) || (await set.open(path).catch(ignoreMissing))) return path
    forms = forms.filter((one) => one.path !== path)
  }
  return undefined
}

/** A part of a string keeps the whole string in memory, and a copy does not. */
export function detached(part: string): string {
  return Buffer.from(part).toString()
}
