/** The fields for what an administrator chooses about a plugin, and for the settings that the plugin declares. */
import type { z } from 'zod'
import type { pluginShape } from '../../../protocol/rest/shapes/plugins.js'
import type { FieldBuilder } from '../../fields.js'
import { listOf } from '../../form.js'
import { type Content, html } from '../../html.js'

export type ShownPlugin = z.output<typeof pluginShape>
type ShownSetting = ShownPlugin['settings'][number]

const MODES = [
  ['enforce', 'Enforce them', 'The plugin refuses and quarantines versions'],
  ['report', 'Only report them', 'Every version passes, and the log says what the plugin would have decided'],
] as const

const WHEN_BROKEN = [
  ['refuse', 'Refuse the version', 'Nothing gets in unchecked'],
  ['hold', 'Quarantine it', 'Publishers can go on'],
  ['pass', 'Let it pass', 'Nodes can also publish on lease, unchecked'],
] as const

const YES_OR_NO = [
  ['true', 'Yes'],
  ['false', 'No'],
] as const

export function choiceFields(fields: FieldBuilder, plugin: ShownPlugin): Content {
  return [
    plugin.settings.map((setting) => settingField(fields, setting)),
    fields.choose('repositories', 'Repositories', 'repository', {
      value: plugin.repositories.join(' '),
      required: true,
      several: true,
      hint: 'Separated by spaces. * stands for any text, and alone for all repositories',
    }),
    plugin.kinds.includes('validator') && [
      fields.radios('mode', 'Verdicts', MODES, plugin.only_reports ? 'report' : 'enforce'),
      fields.text('deadline', 'Deadline in milliseconds', {
        type: 'number',
        value: String(plugin.deadline_ms),
        required: true,
      }),
      fields.radios('when_broken', 'If the plugin fails or is late', WHEN_BROKEN, plugin.when_broken),
    ],
  ]
}

export function choicesIn(form: URLSearchParams): object {
  const validating = form.has('deadline') && {
    deadline_ms: Number(form.get('deadline')),
    when_broken: form.get('when_broken'),
    ...(form.has('mode') && { only_reports: form.get('mode') === 'report' }),
  }
  return { settings: changedSettings(form), repositories: listOf(form, 'repositories'), ...validating }
}

/** A hidden field has the text that was shown, so that a default which nobody touched stays a default. */
export function settingField(
  fields: FieldBuilder,
  { name, type, about, value, is_required, is_set }: ShownSetting,
): Content {
  const text = Array.isArray(value) ? value.join('\n') : value === null ? '' : String(value)
  const field = `${type}:${name}`
  const hints = [
    about,
    type === 'list' && 'One on each line',
    type === 'secret' && is_set && 'It is set. Type only to replace it',
  ]
  const options = { value: text, hint: hints.filter(Boolean).join('. '), required: is_required && !is_set }
  const control = () => {
    if (type === 'list') return fields.area(field, name, options)
    if (type === 'boolean')
      return fields.select(
        field,
        about || name,
        [...(text === '' ? [['', 'Not set'] as const] : []), ...YES_OR_NO],
        text,
      )
    return fields.text(field, name, { ...options, type: type === 'secret' ? 'password' : 'text' })
  }
  return html`${control()}<input type="hidden" name="was:${field}" value="${text}">`
}

export function changedSettings(form: URLSearchParams): Record<string, unknown> {
  const changed: Record<string, unknown> = {}
  for (const [key, before] of form) {
    const [, type, name] = /^was:(\w+):([a-z]\w*)$/.exec(key) ?? []
    const typed = form.get(`${type}:${name}`)
    if (name === undefined || typed === null || typed === before) continue
    const lines = typed.split('\n').flatMap((line) => line.trim() || [])
    changed[name] = type === 'list' ? lines : typed === '' ? null : typed
  }
  return changed
}
