/** The plain form of a resource (protocol/rest/resources/): a control for each field that has a label, and the request that it stands for. */
import {
  defaultOf,
  emptyValueOf,
  explanationOf,
  isRequired,
  kindOf,
  mapFields,
  type ResourceField,
  type ResourceFields,
} from '../../protocol/rest/resources/field.js'
import type { FieldBuilder, FieldChoice } from '../fields.js'
import { filledValue, listOf } from '../form.js'
import type { Content } from '../html.js'

/** Returns the controls by name, so that a page can arrange some of them itself. `saved`: undefined in the form for a new resource. */
export function controlsOf(builder: FieldBuilder, fields: ResourceFields, saved: object = {}): Record<string, Content> {
  const values = new Map(Object.entries(saved))
  return mapFields(fields, (field, name) =>
    controlOf(builder, name, field, values.has(name) ? values.get(name) : (defaultOf(field) ?? emptyValueOf(field))),
  )
}

/** Returns the body of the request, without the text fields that the form lacks. REST validates it. */
export function valuesIn(form: URLSearchParams, fields: ResourceFields): Record<string, unknown> {
  return mapFields(fields, (field, name) => (field.label === undefined ? undefined : valueIn(form, name, field)))
}

function controlOf(builder: FieldBuilder, name: string, field: ResourceField, saved: unknown): Content {
  const { label, names } = field
  if (label === undefined) return undefined
  const kind = kindOf(field)
  const hint = explanationOf(field, 'Empty') ?? ''
  const values = [saved ?? []].flat().map(String)
  const options = { value: values.join(' '), hint, required: isRequired(field) }
  if (kind.is === 'flag') return builder.check(name, label, { on: saved === true, hint })
  if (kind.is === 'number') return builder.text(name, label, { ...options, type: 'number' })
  if (kind.choices) {
    const choices = kind.choices.map(
      (value): FieldChoice => [value, field.choices?.[value] ?? value, field.meanings?.[value] ?? ''],
    )
    if (kind.is === 'list') return builder.checks(name, label, choices, values)
    const none: FieldChoice[] = emptyValueOf(field) === null ? [['', 'None']] : []
    return builder.select(name, label, [...none, ...choices], values[0], field.hint)
  }
  if (names) return builder.choose(name, label, names, { ...options, several: kind.is === 'list' })
  return builder.text(name, label, options)
}

function valueIn(form: URLSearchParams, name: string, field: ResourceField): unknown {
  const kind = kindOf(field)
  if (kind.is === 'flag') return form.has(name)
  if (kind.is === 'list') return kind.choices ? form.getAll(name) : listOf(form, name)
  if (!form.has(name)) return undefined
  if (field.isProse) return form.get(name)
  const typed = filledValue(form, name)
  const empty = emptyValueOf(field)
  if (typed === undefined) return empty === null ? null : (defaultOf(field) ?? empty)
  return kind.is === 'number' ? Number(typed) : typed
}
