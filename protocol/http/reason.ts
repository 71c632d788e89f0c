/**
 * Creates the reason phrase of a status line. pip, twine, Maven and Gradle print it instead of the body, so refusals put their sentence
 * there: one line of ASCII, which no intermediary can mistake for a header.
 */
const MAX_CHARACTERS = 200

/** undefined if no text remains. The standard phrase of the status is used then. */
export function reasonPhrase(sentence: string): string | undefined {
  const line = sentence
    .normalize('NFKD')
    .replace(/[\u2018\u2019]/g, "'")
    .replace(/[\u201c\u201d]/g, '"')
    .replace(/[\u2010-\u2015]/g, '-')
    .replace(/\p{M}+/gu, '')
    .replace(/[^\x21-\x7e\s]+/g, '?')
    .replace(/\s+/g, ' ')
    .trim()
  if (line === '') return undefined
  // A shortened address would lead nowhere.
  const [link = ''] = / See https?:\/\/\S{1,400}(?: and https?:\/\/\S{1,400})?$/.exec(line) ?? []
  const text = line.slice(0, line.length - link.length)
  return (text.length <= MAX_CHARACTERS ? text : `${text.slice(0, MAX_CHARACTERS - 3)}...`) + link
}
