/**
 * JavaScript sorts the keys of an object that are numbers, and PHP keeps their order. Composer's plugins depend on that order, as for patches
 * that are named after issues. JavaScript also rounds integers that PHP keeps, such as ids of 64 bits. Such keys and integers
 * therefore carry a mark between parsing and writing. What is stored and sent has no marks.
 */

/** A character for private use, as JSON escapes it. */
const MARK = '\\ue000'

export function withMarks(json: string): string {
  const marked = json.replace(/(?<!\\)"(\d{1,10}"\s{0,20}:)/g, `"${MARK}$1`)
  if (!/[\s:,[]-?\d{16}/.test(marked)) return marked
  let isInString = false
  return marked.replace(/\\.|"|(?<=[\s:,[])-?[1-9]\d{15,18}(?=\s{0,20}[,}\]])/g, (token) => {
    if (token === '"') isInString = !isInString
    return isInString || /^["\\]/.test(token) ? token : `"${MARK}${token}"`
  })
}

/** Latin-1 keeps every byte. */
export function bytesWithMarks(json: Buffer): Buffer {
  return Buffer.from(withMarks(json.toString('latin1')), 'latin1')
}

/** Like `JSON.stringify`, for a value that was parsed with marks. */
export function unmarkedJson(value: object): string {
  return JSON.stringify(value)
    .replace(/"\ue000(?=\d{1,10}":)/g, '"')
    .replace(/(?<=[:,[])"\ue000(-?[1-9]\d{15,18})"(?!:)/g, '$1')
}
