/** A text to copy, with a button that needs a script. Without scripts the text can be selected with one click. */
import { type Content, type Html, html } from './html.js'

/** `label`: what the text is, for users of screen readers. `isSecret`: the text is shown only once. */
export function copyable(text: string, label: string, isSecret = false): Html {
  return withButton(text, label, isSecret)
}

/** Commands or the lines of a file. They wrap at spaces, never at the hyphen of an option. */
export function copyableLines(text: string, label: string): Html {
  const words = text.split(/(\s+)/).map((word) => (/^[\w\s]*$/.test(word) ? word : unbroken(word)))
  return withButton(words, label, false)
}

/** An address that is wider than a whole line wraps after its slashes. */
function unbroken(word: string): Html {
  return html`<span>${word.split(/(?<=\/)(?!\/)/).map((part) => html`<span>${part}</span>`)}</span>`
}

function withButton(text: Content, label: string, isSecret: boolean): Html {
  return html`<div class="copyable"><pre${isSecret && html` class="once"`} tabindex="0" aria-label="${label}">${text}</pre><button type="button" class="copy" aria-label="Copy: ${label}">Copy</button></div>`
}

/** Browsers allow access to the clipboard only over https and on localhost. Elsewhere, the button selects the text. */
export const COPY_SCRIPT = `'use strict'
document.addEventListener('click', async (event) => {
  const button = event.target.closest?.('button.copy')
  const text = button?.previousElementSibling
  if (!text) return
  try {
    await navigator.clipboard.writeText(text.textContent)
    button.textContent = 'Copied'
  } catch {
    getSelection().selectAllChildren(text)
    button.textContent = 'Selected'
  }
  setTimeout(() => { button.textContent = 'Copy' }, 2000)
})
`
