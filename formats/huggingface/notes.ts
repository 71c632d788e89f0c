/** The notes on a model that is published here name the tags that clients know as tags. All others are branches. */
import type { Step } from '../../protocol/contract/records/changes.js'
import type { Package } from '../../protocol/contract/records/packages.js'
import { fieldsIn } from '../text/facts.js'
import { stringsIn } from '../text/json.js'

export function gitTagsOf(model: Pick<Package, 'meta'> | undefined): string[] {
  return stringsIn(fieldsIn(model?.meta ?? '').gitTags)
}

export function noting(name: string, gitTags: readonly string[]): Step {
  return { kind: 'amend', package: name, version: null, meta: JSON.stringify({ gitTags }) }
}

/** Each of the arriving `refs` is what it was where it comes from, and all other refs stay what they are. */
export function notesWithTags(present: string, offered: string, refs: readonly string[]): string {
  const [known, arriving] = [gitTagsOf({ meta: present }), gitTagsOf({ meta: offered })]
  const gitTags = [...new Set([...known, ...arriving])].filter((ref) =>
    (refs.includes(ref) ? arriving : known).includes(ref),
  )
  return gitTags.join('\n') === known.join('\n') ? present : JSON.stringify({ gitTags })
}
