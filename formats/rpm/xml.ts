/** Writes XML elements around texts from packages. */
import { escapeXml } from '../text/xml.js'

/** Attributes that are undefined are left out. `content`: XML. */
export function element(
  name: string,
  attributes: Readonly<Record<string, string | number | undefined>>,
  content = '',
): string {
  // A package can have a hundred thousand elements, so no lists are made here.
  let opening = name
  for (const key in attributes)
    if (attributes[key] !== undefined) opening += ` ${key}="${xmlText(String(attributes[key]))}"`
  return content === '' ? `<${opening}/>` : `<${opening}>${content}</${name}>`
}

/** Characters that XML cannot contain are dropped. */
export function xmlText(text: string): string {
  return escapeXml(text.replace(FORBIDDEN, ''))
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
const FORBIDDEN = /[\0-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/g
