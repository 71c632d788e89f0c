/**
 * Lists the regular expressions in the source of the product: literals, and calls of `RegExp` with a template. Constants of the same file
 * are put into a template, and any other value counts as a plain word.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Argument, type Expression, parseSync, Visitor } from 'oxc-parser'

export interface SourcePattern {
  file: string
  line: number
  source: string
  flags: string
}

const FOLDERS = ['protocol', 'formats', 'primary', 'node', 'admin', 'deploy']
const WORD = '1'

export function sourcePatterns(root: string): SourcePattern[] {
  return FOLDERS.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((path) => /\.(?:ts|js)$/.test(path))
      .flatMap((path) => patternsIn(`${folder}/${path}`, readFileSync(join(root, folder, path), 'utf8'))),
  )
}

export function patternsIn(file: string, text: string): SourcePattern[] {
  const constants = new Map<string, Expression | null>()
  const uses: { start: number; pattern: Argument; flags: Argument | string | undefined }[] = []
  /** Routes and lock files match these against a whole parameter or file name. */
  const whole = new Set<Argument>()
  new Visitor({
    VariableDeclarator: ({ id, init }) => void (id.type === 'Identifier' && constants.set(id.name, init)),
    Literal: (node) =>
      void ('regex' in node && uses.push({ start: node.start, pattern: node, flags: node.regex.flags })),
    NewExpression: ({ start, callee, arguments: [pattern, flags] }) => {
      if (callee.type === 'Identifier' && callee.name === 'RegExp' && pattern) uses.push({ start, pattern, flags })
    },
    ObjectExpression: ({ properties }) => {
      const fields = new Map(
        properties.flatMap((one) => ('key' in one && 'name' in one.key ? [[one.key.name, one.value]] : [])),
      )
      const [params, name] = [fields.get('params'), fields.get('name')]
      if (name && fields.has('read')) whole.add(name)
      if (params?.type === 'ObjectExpression')
        for (const one of params.properties) if ('value' in one) whole.add(one.value)
    },
  }).visit(parseSync(file, text).program)

  const textOf = (node: Argument | null | undefined, isRaw = false): string => {
    if (node?.type === 'Literal') return 'regex' in node ? node.regex.pattern : String(node.value)
    if (node?.type === 'Identifier') return textOf(constants.get(node.name))
    if (node?.type === 'TaggedTemplateExpression') return textOf(node.quasi, true)
    if (node?.type === 'MemberExpression' && 'name' in node.property && node.property.name === 'source')
      return textOf(node.object)
    if (node?.type !== 'TemplateLiteral') return WORD
    return node.quasis
      .map(({ value, tail }, at) => (isRaw ? value.raw : value.cooked) + (tail ? '' : textOf(node.expressions[at])))
      .join('')
  }
  return uses.map(({ start, pattern, flags = '' }) => ({
    file,
    line: text.slice(0, start).split('\n').length,
    source: whole.has(pattern) ? `^(?:${textOf(pattern)})$` : textOf(pattern),
    flags: typeof flags === 'string' ? flags : textOf(flags).replace(WORD, ''),
  }))
}
