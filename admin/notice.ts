/**
 * The sentence that tells what a form has done. It travels to the next page in the address, with a seal that only the visitor's session can
 * make, so that nobody can put words on a page by sending a link.
 */
import { createHmac } from 'node:crypto'
import type { Visitor } from './console-accounts.js'
import { type Content, html } from './html.js'

const MOST_CHARACTERS = 400

export function withNotice(target: string, sentence: string, visitor: Visitor): string {
  const [path = '', rest] = target.split('?', 2)
  const query = new URLSearchParams(rest)
  const said = sentence.length > MOST_CHARACTERS ? `${sentence.slice(0, MOST_CHARACTERS)}…` : sentence
  query.set('said', said)
  query.set('seal', sealOf(said, visitor))
  return `${path}?${query}`
}

export function noticeIn(query: URLSearchParams, visitor: Visitor): Content {
  const said = query.get('said')
  const isOwn = said !== null && visitor.session !== undefined && query.get('seal') === sealOf(said, visitor)
  return isOwn && html`<p class="said" role="status">${said}</p>`
}

function sealOf(sentence: string, { session }: Visitor): string {
  return createHmac('sha256', session?.csrf ?? '')
    .update(sentence)
    .digest('base64url')
    .slice(0, 16)
}
