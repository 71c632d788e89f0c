/** Says in words where a text stops being JSON, for people who edit it by hand. */

/** A search parses the text about twenty times. */
const LONGEST_SEARCHED = 1024 * 1024

/** 'line 3, column 11', or how the text ends. `text` must not be JSON. */
export function describeJsonError(text: string): string {
  const told = faultIn(text)
  if (told === 'somewhere' && text.length > LONGEST_SEARCHED) return 'it has an unexpected character'
  const intact = told === 'somewhere' ? searchFault(text) : told
  if (intact === text.length) return text.trim() === '' ? 'it is empty' : 'it ends too early'
  let [line, start] = [1, 0]
  for (let end = text.indexOf('\n'); end >= 0 && end < intact; end = text.indexOf('\n', start)) {
    line++
    start = end + 1
  }
  return `line ${line}, column ${intact - start + 1}`
}

function searchFault(text: string): number {
  let [intact, broken] = [0, text.length]
  while (broken - intact > 1) {
    const middle = (intact + broken) >> 1
    if (faultIn(text.slice(0, middle)) === middle) intact = middle
    else broken = middle
  }
  return intact
}

/** The length of the beginning that more text could turn into JSON. The engine does not give the position of every error, but it always tells the end. */
function faultIn(text: string): number | 'somewhere' {
  try {
    JSON.parse(text)
    return text.length
  } catch (error) {
    const sentence = String(error)
    const position = / at position (\d+)(?: \(line \d+ column \d+\))?$/.exec(sentence)?.[1]
    if (position !== undefined) return Math.min(Number(position), text.length)
    return sentence.endsWith('end of JSON input') ? text.length : 'somewhere'
  }
}
