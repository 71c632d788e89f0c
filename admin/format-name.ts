/** The name of an ecosystem, with a small sign by which people find it in a list. */
import type { Format } from '../protocol/format/format.js'
import { type Html, html } from './html.js'

/** Formats without a sign of their own. */
const PLAIN = '#5c6268'

type NamedFormats = readonly Pick<Format, 'name' | 'title' | 'sign'>[]

export function formatName(formats: NamedFormats, name: string): Html {
  const { title = name, sign } = formats.find((one) => one.name === name) ?? {}
  return html`<span class="format">${drawn(title, sign)}${title}</span>`
}

/** The sign alone. Its name is for screen readers, and for whoever points at it. */
export function formatSign(formats: NamedFormats, name: string): Html {
  const { title = name, sign } = formats.find((one) => one.name === name) ?? {}
  return html`<span class="format" role="img" aria-label="${title}" title="${title}">${drawn(title, sign)}</span>`
}

function drawn(title: string, sign: Format['sign']): Html {
  const { letters, colour } = sign ?? { letters: title.slice(0, 2), colour: PLAIN }
  const isLong = letters.length > 2
  return html`<svg viewBox="0 0 22 22" width="22" height="22" aria-hidden="true"><rect width="22" height="22" rx="5" fill="${colour}"/><text x="11" y="${isLong ? 14.2 : 14.7}" font-size="${isLong ? 9 : 10}" text-anchor="middle" fill="#fff">${letters}</text></svg>`
}
