/** Parts that the pages about repositories and projects share. */
import { type Content, type Html, html } from '../../html.js'

/** A form for a rare change. `isOpen`: after a refusal, so that its reason is seen. */
export function closed(summary: string, form: Html, isOpen: boolean): Html {
  return html`<details class="change"${isOpen && html` open`}><summary>${summary}</summary>${form}</details>`
}

export interface Sentence {
  text: Content
  /** Buttons or links that change what the sentence says. */
  actions?: Content
}

/** Rules as a list of sentences. */
export function sentences(all: readonly Sentence[], empty: string): Html {
  if (all.length === 0) return html`<p class="empty">${empty}</p>`
  return html`<ul class="sentences">${all.map(({ text, actions }) => html`<li><span>${text}</span>${actions && html`<div class="actions">${actions}</div>`}</li>\n`)}</ul>`
}

/** A large link that leads to the next step. */
export function card(path: string, title: Content, text: string, isCurrent = false): Html {
  return html`<li><a href="${path}"${isCurrent && html` aria-current="true"`}><strong>${title}</strong><span>${text}</span></a></li>`
}

/** A purely decorative bar; the figure is shown beside it. */
export function shareBar(part: number, whole: number, look: 'share' | 'share full' = 'share'): Html {
  const percent = part === 0 ? 0 : Math.min(100, Math.max(1, Math.round((100 * part) / whole)))
  return html`<svg class="${look}" aria-hidden="true"><rect width="${percent}%" height="100%"/></svg>`
}

/** For example 'a, b and c'. */
export function inWords(items: readonly string[]): string {
  return items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`
}

const BRIEF_CHARACTERS = 140

/** A description below a name in a list. A long one ends after a whole word. */
export function brief(description: string): Content {
  if (description === '') return undefined
  const isLong = description.length > BRIEF_CHARACTERS
  const text = isLong ? `${description.slice(0, BRIEF_CHARACTERS).replace(/(?<!\s)\s+\S*$/, '')} …` : description
  return html` <small>${text}</small>`
}
