/** Writes XML elements around texts from packages. */
import { escapeXml } from '../text/xml.js'

type XmlAttributes = Readonly<Record<string, string | number | undefined>>

/** `content`: XML. */
export function element(name: string, attributes: XmlAttributes, content = ''): string {
  const tag = tagOf(name, attributes)
  return content === '' ? `<${tag}/>` : `<${tag}>${content}</${name}>`
}

/** The inside of a start tag. Attributes that are undefined are left out. */
export function tagOf(name: string, attributes: XmlAttributes): string {
  // A package can have a hundred thousand elements, so no lists are made here.
  let tag = name
  for (const key in attributes)
    if (attributes[key] !== undefined) tag += ` ${key}="${xmlText(String(attributes[key]))}"`
  return tag
}

/** Characters that XML cannot contain are dropped. */
export function xmlText(text: string): string {
  return escapeXml(text.replace(FORBIDDEN, ''))
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
const FORBIDDEN = /[\0-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/g
