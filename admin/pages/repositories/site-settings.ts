/** The settings that a format offers for its remote repositories, such as the preset of a download site. */
import type { z } from 'zod'
import type { formatShape } from '../../../protocol/rest/shapes/records.js'
import type { FieldBuilder } from '../../fields.js'
import { type Content, html } from '../../html.js'
import type { PageContext } from '../page.js'
import type { RepositoryJson } from './kinds.js'
import { closed } from './sections.js'

type RemoteSettings = NonNullable<z.output<typeof formatShape>['remote_settings']>

const PREFIX = 'setting.'

export function settingFields(
  fields: FieldBuilder,
  offered: RemoteSettings,
  values: Readonly<Record<string, string | number>> = {},
): Content {
  return offered.map(({ name, description, choices }) => {
    const label = labelOf(name)
    const value = String(values[name] ?? '')
    if (!choices) return fields.text(PREFIX + name, label, { value, hint: `${description}, with commas between them` })
    const options = choices.map((choice): [string, string] => [choice, choice])
    return fields.select(PREFIX + name, label, [['', 'none'], ...options], value, description)
  })
}

export function siteSection({ settings = {} }: RepositoryJson, offered: RemoteSettings, context: PageContext): Content {
  const { forms, administers } = context
  const set = offered.flatMap(({ name }) =>
    name in settings ? html`<li>${labelOf(name)}: <code>${settings[name]}</code></li>` : [],
  )
  const form = () =>
    forms.form('site', { button: 'Save description' }, (fields) => settingFields(fields, offered, settings))
  return html`<section><h2>Download site</h2>${set.length > 0 ? html`<ul>${set}</ul>` : html`<p>Every file keeps the bytes that it had when it was first fetched.</p>`}
${administers && closed('Say what changes at this site', form(), forms.wasRefused('site'))}</section>`
}

function labelOf(name: string): string {
  return name.replace(/^./, (letter) => letter.toUpperCase()).replaceAll('_', ' ')
}

/** An empty field removes its setting. */
export function settingsIn(form: URLSearchParams): Record<string, string | null> {
  const own = [...form].filter(([name]) => name.startsWith(PREFIX))
  return Object.fromEntries(own.map(([name, value]) => [name.slice(PREFIX.length), value.trim() || null]))
}
