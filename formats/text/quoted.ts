/** A text from outside, for an error message: cut after `most` characters, in quotes, with its control characters escaped. */
export function quoted(text: string, most = 200): string {
  return JSON.stringify(text.slice(0, most))
}
