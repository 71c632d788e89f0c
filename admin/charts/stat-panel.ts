/** Panels that each show one figure in large type, and say by a word and a sign, not only by colour, when it is a bad one. */
import { type Content, type Html, html } from '../html.js'

export interface StatPanel {
  title: string
  value: Content
  note?: Content
  /** The page with the details. */
  path?: string | undefined
  tone?: 'good' | 'warning' | 'danger' | undefined
}

export function statPanel({ title, value, note, path, tone }: StatPanel): Html {
  const heading = path === undefined ? title : html`<a href="${path}">${title}</a>`
  return html`<div${tone && html` class="is-${tone}"`}><h2>${heading}</h2><p class="value">${value}</p>${note && html`<p class="note">${note}</p>`}</div>`
}

/** `label` names the group for screen readers. */
export function statPanels(label: string, ...panels: Content[]): Html {
  return html`<section aria-label="${label}" class="figures stats">${panels}</section>`
}
