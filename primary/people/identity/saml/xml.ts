/**
 * Parses untrusted XML. Constructs that SAML messages never need (DOCTYPE, entities, CDATA, comments, processing instructions)
 * are refused before the parser sees them, as are large or deeply nested documents. The same parser is used to verify
 * signatures.
 */
import { parseDomFromString } from '@node-saml/node-saml/lib/xml.js'

/** The part of the DOM interface that is used here. */
export interface SamlElement {
  readonly localName: string
  readonly namespaceURI: string | null
  readonly textContent: string
  readonly parentNode: SamlElement
  readonly childNodes: ArrayLike<SamlElement & { readonly nodeType: number }>
  readonly attributes: ArrayLike<{ readonly localName: string; readonly value: string }>
  /** Returns '' for a missing attribute. */
  getAttribute(name: string): string
  toString(): string
}

export const ASSERTION = 'urn:oasis:names:tc:SAML:2.0:assertion'
export const PROTOCOL = 'urn:oasis:names:tc:SAML:2.0:protocol'
export const METADATA = 'urn:oasis:names:tc:SAML:2.0:metadata'
export const DSIG = 'http://www.w3.org/2000/09/xmldsig#'

const MAX_CHARACTERS = 256 * 1024
const MAX_DEPTH = 32
const MAX_ELEMENTS = 5000
const DECLARATION = /^\uFEFF?<\?xml\s[^<>?]{0,200}\?>/
const ELEMENT_NODE = 1

/** Returns the root element. Throws the reason if the document is refused. */
export async function parseXml(xml: string, maxCharacters = MAX_CHARACTERS): Promise<SamlElement> {
  if (xml.length > maxCharacters) throw new Error(`more than ${maxCharacters} characters`)
  const text = xml.replace(DECLARATION, '')
  measure(text)
  const document = (await parseDomFromString(text)) as { documentElement: SamlElement }
  return document.documentElement
}

/** Decodes UTF-8 strictly and removes the XML declaration. */
export function utf8(bytes: Uint8Array): string {
  return new TextDecoder('utf-8', { fatal: true }).decode(bytes).replace(DECLARATION, '')
}

/** Accepts only the alphabet of RFC 4648, section 4, and white space. */
export function base64(text: string): Buffer {
  const bare = text.replace(/\s/g, '')
  if (bare === '' || !/^[A-Za-z0-9+/]*={0,2}$/.test(bare)) throw new Error('not base64')
  return Buffer.from(bare, 'base64')
}

export function is(element: SamlElement, namespace: string, name: string): boolean {
  return element.namespaceURI === namespace && element.localName === name
}

export function elementsOf(parent: SamlElement): SamlElement[] {
  return Array.from(parent.childNodes).filter(({ nodeType }) => nodeType === ELEMENT_NODE)
}

export function childrenOf(parent: SamlElement, namespace: string, name: string): SamlElement[] {
  return elementsOf(parent).filter((child) => is(child, namespace, name))
}

/** Returns undefined if there is none. Throws if there are several. */
export function childOf(parent: SamlElement, namespace: string, name: string): SamlElement | undefined {
  const [first, ...others] = childrenOf(parent, namespace, name)
  if (others.length > 0) throw new Error(`several ${name} in ${parent.localName}`)
  return first
}

export function onlyChild(parent: SamlElement, namespace: string, name: string): SamlElement {
  const child = childOf(parent, namespace, name)
  if (!child) throw new Error(`no ${name} in ${parent.localName}`)
  return child
}

/** The element and all its descendants. */
export function* within(element: SamlElement): Generator<SamlElement> {
  yield element
  for (const child of elementsOf(element)) yield* within(child)
}

/** The text of an element that contains nothing else. */
export function plainText(element: SamlElement): string {
  if (elementsOf(element).length > 0) throw new Error(`more than text in ${element.localName}`)
  return element.textContent
}

/** Parses an xs:dateTime with a time zone into milliseconds since the epoch. Returns undefined for an empty string. */
export function instant(text: string): number | undefined {
  if (text === '') return undefined
  const ms = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/.test(text)
    ? Date.parse(text)
    : Number.NaN
  if (Number.isNaN(ms)) throw new Error('not a time')
  return ms
}

function measure(xml: string): void {
  let [depth, elements] = [0, 0]
  for (let at = xml.indexOf('<'); at !== -1;) {
    const next = xml[at + 1]
    if (next === '!' || next === '?') throw new Error('a DOCTYPE, comment, CDATA or instruction')
    const end = endOfTag(xml, at + 1)
    if (next === '/') depth--
    else {
      if (++elements > MAX_ELEMENTS) throw new Error(`more than ${MAX_ELEMENTS} elements`)
      if (depth >= MAX_DEPTH) throw new Error(`deeper than ${MAX_DEPTH}`)
      if (xml[end - 1] !== '/') depth++
    }
    at = xml.indexOf('<', end)
  }
}

/** Position of the tag's closing `>`, ignoring any in attribute values. */
function endOfTag(xml: string, from: number): number {
  let quote = ''
  for (let at = from; at < xml.length; at++) {
    const character = xml.charAt(at)
    if (character === '<') break
    if (quote !== '') quote = character === quote ? '' : quote
    else if (character === '"' || character === "'") quote = character
    else if (character === '>') return at
  }
  throw new Error('a tag that does not end')
}
