/** The registry's configuration as a document that applies without a change. Secrets become references to environment variables. */
import type { FieldValues } from '../../../protocol/rest/resources/section.js'
import type { BoundSection } from './bound-section.js'
import { unusedExportOwner } from './export-owners.js'
import { unknownMentions } from './pairing.js'
import { replacedAt, valueAt } from './references.js'
import { type ApplyTarget, readState } from './target.js'

/** `owners`: the names that are in use. Two files with one owner would prune each other, so the export gets another one. */
export async function exportConfiguration(
  target: ApplyTarget,
  owners: ReadonlySet<string>,
): Promise<Record<string, unknown>> {
  const state = new Map(await readState(target))
  for (const [section, resources] of state) {
    const { exported = (values: FieldValues) => values } = section.declared
    const shown = resources.flatMap((stored) => {
      const values = exported(stored.values)
      return values ? { ...stored, values } : []
    })
    state.set(
      section,
      shown.toSorted((a, b) => (a.name < b.name ? -1 : Number(a.name > b.name))),
    )
  }
  const unknownIn = unknownMentions(state)
  const variables = new Set<string>()
  const document: Record<string, unknown> = { owner: unusedExportOwner(owners), adopt: true }
  for (const [section, resources] of state) {
    const entries = resources.map(({ values }) => ({
      ...entryOf(section, values, variables),
      ...(unknownIn(section, values).length > 0 && { unknown: 'accept' }),
    }))
    if (entries.length > 0) document[section.declared.name] = section.isList ? entries : entries[0]
  }
  return document
}

/** Empty fields are written too, so that a dry run notices when somebody fills one. `variables`: the names that are taken. */
function entryOf(section: BoundSection, values: FieldValues, variables: Set<string>): FieldValues {
  const fields = [...section.types].filter(
    ([field, type]) => values[field] !== undefined && (values[field] !== null || type.safeParse(null).success),
  )
  let entry = Object.fromEntries(fields.map(([field]) => [field, values[field]]))
  for (const path of section.hiddenIn(values).map((dotted) => dotted.split('.'))) {
    if (!valueAt(entry, path)) continue
    let env = `${section.title(section.nameOf(values))} ${path.at(-1)}`.toUpperCase().replace(/\W/g, '_')
    while (variables.has(env)) env += '_'
    variables.add(env)
    entry = replacedAt(entry, path, { env, or_stored: true })
  }
  return entry
}
