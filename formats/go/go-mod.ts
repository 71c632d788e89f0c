/**
 * Parses the parts of a go.mod that the registry needs: the module path, the Go version, and the retracted versions. It is as lenient as
 * the go command is with the files of other modules: unknown lines and invalid retractions are ignored.
 */

import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { parseVersion } from './version.js'

export interface GoMod {
  module: string
  /** For example '1.24'. */
  language?: string
  /** The lowest and highest version of each range. All versions between them are retracted. */
  retracted: [low: string, high: string][]
  /** Modules that this one needs, with their lowest versions. */
  required?: [module: string, version: string][]
}

/** Throws `invalid`. */
export function parseGoMod(bytes: Uint8Array): GoMod {
  const modules: string[] = []
  const retracted: GoMod['retracted'] = []
  const required: NonNullable<GoMod['required']> = []
  let language: string | undefined
  for (const [verb, ...words] of statements(decode(bytes))) {
    if (verb === 'module') modules.push(words.length === 1 ? unquote(words[0] ?? '') : '')
    if (verb === 'go') language = LANGUAGE.exec(words[0] ?? '')?.[1]
    if (verb === 'require') required.push(...requirement(words.map(unquote)))
    if (verb === 'retract') retracted.push(...interval(words.map(unquote)))
  }
  const [module] = modules
  if (module === undefined || modules.length > 1) throw invalid('has to have exactly one module line')
  if (module === '') throw invalid('has a module line that cannot be read')
  if (retracted.length > MAX_RETRACTIONS) throw invalid(`retracts more than ${MAX_RETRACTIONS} intervals`)
  return {
    module,
    ...(language === undefined ? {} : { language }),
    retracted,
    ...(required.length === 0 ? {} : { required }),
  }
}

/** What a build reads from its own go.mod or go.work. Throws `invalid`. */
export function parseMainModule(text: string): { go?: string; toolchain?: string; hasRequirements: boolean } {
  const said = new Map<string | undefined, string | undefined>()
  for (const [verb, word] of statements(text)) said.set(verb, word)
  if (!said.has('module') && !said.has('use')) throw invalid('has no module line')
  const [go, toolchain] = [said.get('go'), said.get('toolchain')]
  return { ...(go && { go }), ...(toolchain && { toolchain }), hasRequirements: said.has('require') }
}

const MAX_RETRACTIONS = 1000
const MOST_LINES = 100_000
const LANGUAGE = /^v?([1-9]\d*\.(?:0|[1-9]\d*))(?!\d)/
const TOKEN = /[ \t\r]+|\/\/.*|"(?:[^"\\]|\\.)*"|`[^`]*`|[()[\]{},]|(?!["`])(?:(?!\/\/)[^\s()[\]{},])+/gy

/**
 * Yields the verb and the words of each line. Lines in a block have the verb of the block. A block with more than one word before its '('
 * has no meaning.
 */
function* statements(text: string): Iterable<string[]> {
  let block: string | undefined
  const lines = text.split('\n', MOST_LINES + 1)
  if (lines.length > MOST_LINES) throw pastLimit("The module's go.mod", MOST_LINES, 'lines')
  for (const line of lines) {
    const words = tokens(line)
    if (words.length === 0) continue
    if (block === undefined) {
      if (words.at(-1) === '(') block = words.length === 2 ? words[0] : ''
      else if (words.at(-1) !== ')' || words.at(-2) !== '(') yield words
    } else if (words[0] !== ')') yield [block, ...words]
    else if (words.length > 1) throw invalid('goes on behind the end of a block')
    else block = undefined
  }
  if (block !== undefined) throw invalid('ends inside a block')
}

function tokens(line: string): string[] {
  const words = line.match(TOKEN) ?? []
  if (words.join('').length !== line.length) throw invalid('has a line that cannot be read')
  const meant = words.filter((word) => !/^(?:[ \t\r]|\/\/)/.test(word))
  if (meant.some((word) => /^[^"`]*\/\*/.test(word))) throw invalid('has a comment that does not begin with //')
  return meant
}

/** Parses 'v1.0.0' or '[v1.0.0, v1.9.9]'. Further words are ignored, because a later version of Go may give them a meaning. */
function interval([first, low, comma, high, end]: string[]): GoMod['retracted'] {
  if (first !== '[') return first !== undefined && parseVersion(first) ? [[first, first]] : []
  if (low === undefined || comma !== ',' || high === undefined || end !== ']') return []
  return parseVersion(low) && parseVersion(high) ? [[low, high]] : []
}

function requirement([module = '', version = '']: string[]): [string, string][] {
  return module !== '' && parseVersion(version) ? [[module, version]] : []
}

/** Returns '' for text that Go does not accept. Names and versions never need escapes. */
function unquote(word: string): string {
  const plain = word.startsWith('"') ? word.slice(1, -1) : word
  return /["'`\\]/.test(plain) ? '' : plain
}

function decode(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch (cause) {
    throw invalid('is not UTF-8', cause)
  }
}

function invalid(how: string, cause?: unknown): RegistryError {
  return new RegistryError('invalid', `The module's go.mod ${how}`, { code: 'invalid_go_mod', cause })
}
