/** Parses the text of a configuration file, in YAML or JSON, and finds the line of a value. Errors never quote the text, which may hold a secret. */
import {
  type Document,
  type ErrorCode,
  isMap,
  isNode,
  isScalar,
  isSeq,
  parseAllDocuments,
  stringify,
  visit,
  type YAMLError,
} from 'yaml'
import { placeOfRepeatedKey } from '../../../formats/text/yaml-document.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { parseBlockYaml } from './block-yaml.js'
import type { ValuePath } from './references.js'

export interface ParsedDocument {
  content: unknown
  /** The line of the value, or of the nearest one around it. */
  lineOf: (path: ValuePath) => number
}

const MOST_ALIASES = 100_000
const INDENT = 'check the indentation. The fields of an entry begin in the same column, and so do the dashes of a list'
const COLON =
  'a text with ": " in it needs quotes. If this is a field, give it a line of its own, indented like its neighbours'
const TAG = 'a text that begins with ! needs quotes. For a secret, write {env: NAME} or {file: PATH}'
const EXPLANATIONS: Partial<Record<ErrorCode, string>> = {
  BAD_INDENT: INDENT,
  BAD_SCALAR_START: 'a text that begins with one of @ ` % , | > needs quotes, as in "@acme/*"',
  BAD_DQ_ESCAPE: "a backslash in double quotes begins an escape. Use single quotes, as in 'C:\\backups'",
  BLOCK_AS_IMPLICIT_KEY: COLON,
  BLOCK_IN_FLOW: 'a comma is missing between brackets or braces, or a text with ": " in it needs quotes',
  MULTILINE_IMPLICIT_KEY: `a field needs ": " after its name; otherwise ${INDENT}`,
  TAB_AS_INDENT: 'a line is indented with a tab. Use spaces',
  TAG_RESOLVE_FAILED: TAG,
  BAD_ALIAS: 'a text that begins with * or & needs quotes',
  UNEXPECTED_TOKEN: `something stands where nothing more can follow. Put a text with special characters in quotes, and ${INDENT}`,
}

/** Throws `invalid` with the file and the line. */
export function parseDocuments(text: string, file: string): ParsedDocument[] {
  const content = parseBlockYaml(text, parseValue)
  if (content === undefined) return parseWithLines(text, file)
  let located: ParsedDocument | undefined
  const lineOf = (path: ValuePath) => {
    located ??= parseWithLines(text, file)[0]
    return located?.lineOf(path) ?? 1
  }
  return [{ content, lineOf }]
}

/** Reads what follows a key on its line; undefined: it is not valid by itself. */
export function parseValue(source: string): unknown {
  try {
    const values = Object.values(parseWithLines(`key: ${source}`, '')[0]?.content ?? {})
    return values.length === 1 ? values[0] : undefined
  } catch {
    return undefined
  }
}

function parseWithLines(text: string, file: string): ParsedDocument[] {
  const lineAt = (offset: number) => text.slice(0, offset).split('\n').length
  const invalid = (offset: number, why: string) =>
    new RegistryError('invalid', `${file}:${lineAt(offset)}: This is not valid YAML or JSON: ${why}`)
  // The library would compare each key with all others.
  const options = { uniqueKeys: false, merge: true, prettyErrors: false, logLevel: 'silent' } as const
  return parseAllDocuments(text, options).map((document) => {
    const [fault] = [...document.errors, ...document.warnings]
    if (fault) throw invalid(fault.pos[0], explanationOf(fault))
    const anchors = new Map<string, unknown>()
    visit(document, {
      Alias(_key, { source, range }, around) {
        if (!anchors.has(source) || around.some((node) => node === anchors.get(source)))
          throw invalid(
            range?.[0] ?? 0,
            'an alias needs an anchor before it, and a text that begins with * needs quotes',
          )
      },
      Value(_key, node) {
        if (node.anchor) anchors.set(node.anchor, node)
        const repeated = isMap(node) ? placeOfRepeatedKey(node) : undefined
        if (repeated !== undefined) throw invalid(repeated, 'a key is given twice')
      },
    })
    try {
      const content: unknown = document.toJS({ maxAliasCount: MOST_ALIASES })
      return { content, lineOf: (path) => lineAt(offsetOf(document, path)) }
    } catch {
      throw invalid(document.range[0], 'its aliases cannot be merged, or repeat too much')
    }
  })
}

/** The parser's own sentences may quote the text, so they only choose among fixed ones. */
function explanationOf({ code, message }: YAMLError): string {
  if (/Missing closing .?quote/.test(message)) return 'a quote is not closed'
  if (/end with a [\]}]/.test(message))
    return 'a bracket or a brace is not closed, or its lines are not indented enough'
  if (/Missing , /.test(message)) return 'a comma is missing between brackets or braces'
  if (/Comments must be separated/.test(message)) return 'a comment needs a space before its #'
  if (/keys need to be followed/.test(message)) return `a field needs ": " after its name; otherwise ${INDENT}`
  if (code === 'MISSING_CHAR') return INDENT
  return EXPLANATIONS[code] ?? `${code.toLowerCase().replaceAll('_', ' ')}. If this is a text, put it in quotes`
}

/** Texts such as `no` and `04:30` are quoted, which older readers of YAML would take for something else. */
export function documentText(content: unknown): string {
  return stringify(content, { lineWidth: 0, aliasDuplicateObjects: false, compat: 'yaml-1.1' })
}

function offsetOf(document: Document.Parsed, path: ValuePath): number {
  let node: unknown = document.contents
  let offset = document.contents?.range[0] ?? 0
  for (const step of path) {
    const pair = isMap(node) ? node.items.find(({ key }) => isScalar(key) && String(key.value) === step) : undefined
    node = isSeq(node) ? node.items[Number(step)] : pair?.value
    const start = pair?.key ?? node
    if (isNode(start)) offset = start.range?.[0] ?? offset
  }
  return offset
}
