/** Describes what a task has done to its resource, by comparing the registry's own words before and after. Secrets are hidden. */

import type { FieldValues } from '../../../protocol/rest/resources/section.js'
import type { ConfigurationChange } from '../../../protocol/rest/shapes/configuration.js'
import { isBlank, isSameValue } from './bound-section.js'
import { HIDDEN, replacedAt } from './references.js'
import type { ResourceTask } from './tasks.js'

/** undefined: the calls changed nothing, because the file only spells a value differently. */
export function differenceOf(task: ResourceTask, after: FieldValues = {}): ConfigurationChange | undefined {
  const { section, name, entry, stored } = task
  const { declared } = section
  const named = { section: declared.name, noun: declared.noun, name }
  if (!entry) return { action: 'remove', ...named, fields: [] }

  const before = stored?.values ?? {}
  const secrets = [before, after].flatMap((values) => section.hiddenIn(values)).map((path) => path.split('.'))
  const [old, now] = [before, after].map((values) =>
    [...secrets, ...entry.referenced].reduce((shown, path) => replacedAt(shown, path, HIDDEN), values),
  )
  const compared = stored ? [...section.types.keys()] : task.fields.filter((field) => !declared.key.includes(field))
  const fields = compared.flatMap((field): ConfigurationChange['fields'] => {
    if (declared.fields?.[field]?.holds)
      return task.fields.includes(field) ? [{ field, before: stored ? HIDDEN : null, after: HIDDEN }] : []
    const isSame = stored ? isSameValue(before[field], after[field]) : isBlank(after[field]) || after[field] === ''
    return isSame ? [] : [{ field, before: old?.[field] ?? null, after: now?.[field] ?? null }]
  })
  return stored && fields.length === 0 ? undefined : { action: stored ? 'update' : 'create', ...named, fields }
}
