/** What the readers of installed packages share: databases of paragraphs, and documents in JSON. */

import type { InstalledItems, InstalledPackage, ReportGap } from '../../protocol/format/installed.js'
import { amount } from '../../protocol/runtime/amount.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, type JsonObject, parseJson } from './json.js'

/** The fields of a package stand before the list of its files, which can be longer. */
const PARAGRAPH_BYTES = 1024 * 1024
const EMPTY_LINE = '\n\n'
/** The `deps.json` of an application with a thousand packages has about 30,000. */
const MOST_VALUES = 100_000
const SAMPLES = /(?:^|\/)(?:_{0,2}(?:tests?|fixtures?)_{0,2}|testdata|examples?|benchmarks?|templates?)\//

/** Decodes a MiB at a time, and yields an item for each paragraph. */
export function* packagesInParagraphs(
  content: Buffer,
  report: ReportGap,
  packageIn: (paragraph: string) => InstalledPackage | undefined,
): InstalledItems {
  /** Whether the window begins in the middle of a long paragraph. */
  let isRest = false
  for (let at = 0; at < content.length;) {
    const window = content.subarray(at, at + PARAGRAPH_BYTES + 1)
    const end = window.length > PARAGRAPH_BYTES ? window.lastIndexOf(EMPTY_LINE) : window.length
    const isCut = end < 0
    for (const paragraph of window.toString('utf8', 0, isCut ? window.length : end).split(EMPTY_LINE)) {
      const found = !isRest && paragraph.includes(':') ? packageIn(paragraph) : undefined
      if (isCut && !isRest && !found) report(`has a paragraph of more than ${amount(PARAGRAPH_BYTES)}`, 'limit')
      isRest = isCut
      yield found
    }
    at += isCut ? PARAGRAPH_BYTES : end + EMPTY_LINE.length
  }
}

/** The result for a file that should name packages and does not. That is a gap, except among tests and examples. */
export function unnamed(path: string, report: ReportGap): InstalledPackage[] {
  if (!SAMPLES.test(path)) report('is damaged: it names no package')
  return []
}

/** The object in a file; empty if the file is no JSON, as templates and test data are. Throws `too_large`. */
export function objectInFile(content: Buffer): JsonObject {
  try {
    const value = parseJson(content.toString().replace(/^\uFEFF/, ''), 'It', MOST_VALUES)
    return isObject(value) ? value : {}
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'invalid') return {}
    throw error
  }
}
