/**
 * Colours the code of a README. highlight.js and a language are loaded when the first block in that language is shown. Its grammars are
 * regular expressions, whose time can grow faster than the text, so long blocks and long lines stay plain.
 */
import { createRequire } from 'node:module'

/** The part of highlight.js that is used here. Its own types would bring those of browsers into the whole program. */
interface HighlightLibrary {
  getLanguage(name: string): unknown
  registerLanguage(name: string, grammar: unknown): void
  highlight(code: string, options: { language: string; ignoreIllegals: boolean }): { value: string }
}

/** The grammars, with the names that authors give them. */
const LANGUAGES: Record<string, string> = {
  bash: 'sh zsh shell',
  cpp: 'c c++ h hpp',
  csharp: 'cs c#',
  css: '',
  diff: 'patch',
  dockerfile: 'docker',
  go: 'golang',
  ini: 'toml',
  java: 'groovy gradle',
  javascript: 'js jsx mjs cjs',
  json: 'jsonc json5',
  kotlin: 'kt kts',
  python: 'py python3',
  ruby: 'rb',
  rust: 'rs',
  sql: '',
  typescript: 'ts tsx',
  xml: 'html svg',
  yaml: 'yml',
}

/** In characters. */
const MOST = { line: 200, block: 2000, readme: 12_000 }

/** The few colours of the style sheet, by the scopes of highlight.js. */
const COLOURS: Record<string, string> = {
  k: 'keyword selector-tag name doctag deletion',
  s: 'string regexp addition',
  n: 'number literal attr attribute symbol variable template-variable meta',
  t: 'title built_in type section selector-class selector-id',
  c: 'comment quote',
}

/** One highlighter serves one README, and stops when it has coloured its share. It returns HTML, or '' for code that stays plain. */
export function newHighlighter(): (code: string, language: string) => string {
  let left = MOST.readme
  return (code, name) => {
    const language = keyWith(LANGUAGES, name.toLowerCase())
    const isShort =
      code.length <= Math.min(MOST.block, left) && code.split('\n').every((one) => one.length <= MOST.line)
    if (language === undefined || !isShort) return ''
    left -= code.length
    return libraryWith(language).highlight(code, { language, ignoreIllegals: true }).value
  }
}

function libraryWith(language: string): HighlightLibrary {
  const load = createRequire(import.meta.url)
  const library: HighlightLibrary = load('highlight.js/lib/core')
  if (!library.getLanguage(language)) library.registerLanguage(language, load(`highlight.js/lib/languages/${language}`))
  return library
}

/** The class of the style sheet for a class of highlight.js; undefined: the text keeps its colour. */
export function colourOf(classes: string): string | undefined {
  const [, scope] = /^hljs-(\S+)/.exec(classes) ?? []
  return scope === undefined ? undefined : keyWith(COLOURS, scope)
}

function keyWith(table: Record<string, string>, word: string): string | undefined {
  if (word === '') return undefined
  return Object.entries(table).find(([key, words]) => key === word || words.split(' ').includes(word))?.[0]
}
