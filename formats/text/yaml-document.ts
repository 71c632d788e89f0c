/**
 * Parses YAML within limits. The library builds a document by a function that calls itself for each level, and V8 ends the whole process if
 * the stack is full while it compiles a regular expression, so the depth is checked before that.
 */
import {
  Composer,
  type CST,
  type Document,
  isScalar,
  Lexer,
  type ParseOptions,
  Parser,
  type SchemaOptions,
  type YAMLMap,
} from 'yaml'

const MAX_DEPTH = 100
/** Parsing this many takes about 0.3 s. The specification of a gem with 400 dependencies has 50,000. */
const MAX_LEXEMES = 80_000

/** For `reader`: YAML of this size takes 50 ms at worst. */
export const YAML_IN_PLACE_BYTES = 12 * 1024

/** `broken`: makes the error from the end of a sentence that begins with the document. A key can be given twice; the last one counts. */
export function composeYaml(
  text: string,
  options: ParseOptions & SchemaOptions,
  broken: (how: string) => Error,
): Document.Parsed {
  // The library compares each key with all others.
  const composer = new Composer({ ...options, uniqueKeys: false, logLevel: 'silent' })
  const [document, ...others] = composer.compose(tokensOf(text, broken), true)
  if (!document || others.length > 0) throw broken('is not one document')
  const [problem] = [...document.errors, ...document.warnings]
  if (problem) throw broken(`is not valid YAML: ${problem.message.slice(0, 200)}`)
  return document as Document.Parsed
}

function* tokensOf(text: string, broken: (how: string) => Error): Generator<CST.Token, void, undefined> {
  const parser = new Parser()
  let count = 0
  for (const lexeme of new Lexer().lex(text)) {
    if (++count > MAX_LEXEMES) throw broken(`is too large: it has more than ${MAX_LEXEMES} words and signs`)
    if (parser.stack.length > MAX_DEPTH) throw broken('is nested too deeply')
    yield* parser.next(lexeme)
  }
  yield* parser.end()
}

/** The offset of the first key that the map has already. */
export function placeOfRepeatedKey({ items }: YAMLMap): number | undefined {
  const seen = new Set<unknown>()
  for (const { key } of items) {
    if (!isScalar(key)) continue
    if (seen.has(key.value)) return key.range?.[0] ?? 0
    seen.add(key.value)
  }
  return undefined
}
