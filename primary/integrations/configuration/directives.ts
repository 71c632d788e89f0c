/** Directives are the words of an entry that are no fields of its resource, but say how the entry is applied. */
import { z } from 'zod'
import type { BoundSection } from './bound-section.js'

export interface EntryDirective {
  type: z.ZodType
  /** The section that the directive declares complete. */
  completes?: BoundSection
}

const flag = (description: string) => z.boolean().meta({ description })
const EVERYWHERE: [string, EntryDirective][] = [
  ['unknown', { type: z.literal('accept').meta({ description: 'The entry may name what does not exist yet' }) }],
  ['absent', { type: flag('The resource must not exist, whoever made it') }],
  ['adopt', { type: flag('Pruning may remove the resource, even if it existed before') }],
]

export function directivesOf(section: BoundSection, all: readonly BoundSection[]): Map<string, EntryDirective> {
  const directives = new Map(EVERYWHERE)
  for (const completes of all) {
    const { name, completion } = completes.declared
    if (completion?.section === section.declared.name)
      directives.set(completion.directive, {
        type: flag(`It has no other ${name} than those in these files`),
        completes,
      })
  }
  return directives
}
