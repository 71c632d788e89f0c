/** Parses the text of a configuration file, in YAML or JSON, and finds the line of a value. Errors never quote the text, which may hold a secret. */
import { type Document, isMap, isNode, isScalar, isSeq, parseAllDocuments, stringify, visit } from 'yaml'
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
    if (fault) throw invalid(fault.pos[0], fault.code.toLowerCase().replaceAll('_', ' '))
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
