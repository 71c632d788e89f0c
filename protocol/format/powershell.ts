/**
 * Translates lines for a POSIX shell into PowerShell, so that each client's lines are written once. The result is meant for both Windows
 * PowerShell 5.1 and PowerShell 7. What cannot be translated faithfully is not translated at all.
 */
import { type ShellLine, type ShellOperator, type ShellWord, splitLine } from '../runtime/shell-words.js'
import { TOKEN } from './client-guide.js'

/** The lines of PowerShell's own package clients. */
const IS_POWERSHELL = /^(?:[A-Z][a-z]+-[A-Z]\w+ |\$\w+ = )/
/** Windows lacks these programs. In version 5.1, `wget` is another name of a cmdlet. */
const NOT_ON_WINDOWS = new Set('abuild apk apt brew cat dnf dput nvm rpm sed sh sudo wget yum zypper'.split(' '))
/** In version 5.1, `curl` is another name of a cmdlet, too. */
const RENAMED = new Map([['curl', 'curl.exe']])
/** PowerShell splits `-Da.b`, makes a number of `1.10` and a list of `a,b`, and takes `@scope` for a variable. */
const BARE = /^(?:-[A-Za-z]+|(?:--\w|[A-Za-z_./])[\w./:=+@*-]*|\d)$/
const APPENDING = /^cat >> (\S+) <<END$/

class Untranslatable extends Error {}

/** Returns undefined if a line has no counterpart. */
export function inPowerShell(code: string): string | undefined {
  const lines = code.split('\n')
  const translated: string[] = []
  try {
    for (let line = lines.shift(); line !== undefined; line = lines.shift()) {
      const file = APPENDING.exec(line)?.[1]
      if (file) translated.push(hereDocument(file, lines.splice(0, lines.indexOf('END') + 1).slice(0, -1)))
      else translated.push(IS_POWERSHELL.test(line) ? line : statement(line))
    }
  } catch (error) {
    if (error instanceof Untranslatable) return undefined
    throw error
  }
  return translated.join('\n')
}

/** A line for the shell of a platform. One without a counterpart stays as it is. */
export function inShellOf(platform: string, code: string): string {
  return (platform === 'win32' && inPowerShell(code)) || code
}

/** `~/.m2/settings.xml` and `$APPDATA/terraform.rc` as Windows's Explorer takes them. */
export function windowsFileName(name: string): string {
  const named = name.replace(/^~(?=\/)/, '$USERPROFILE').replace(/^\$(\w+)(?=\/)/, '%$1%')
  return named.startsWith('%') ? named.replaceAll('/', '\\') : name
}

function refuse(): never {
  throw new Untranslatable()
}

function statement(line: string): string {
  const { items, comment } = splitLine(line) ?? refuse()
  return items.length === 0 ? comment : sequence(items) + comment
}

/** Version 5.1 has neither `&&` nor `||`. */
function sequence(items: ShellLine['items']): string {
  const at = items.findIndex((item) => item === '&&' || item === '||')
  if (at < 0) return pipeline(items)
  const [first, rest] = [items.slice(0, at), sequence(items.slice(at + 1))]
  if (items[at] === '&&') return `${pipeline(first)}; if ($?) { ${rest} }`
  const [test, option, file] = wordsIn(first)
  return textOf(test) === 'test' && textOf(option) === '-f' && file
    ? `if (-not (Test-Path ${argument(file)})) { ${rest} }`
    : refuse()
}

/** In version 5.1, `>` writes UTF-16, which no package client reads. */
function pipeline(items: ShellLine['items']): string {
  const at = items.findIndex((item) => typeof item === 'string')
  if (at < 0) return simpleCommand(wordsIn(items))
  const [text, rest] = [quoted(printed(wordsIn(items.slice(0, at)))), wordsIn(items.slice(at + 1))]
  if (items[at] === '|') return `${text} | ${simpleCommand(rest)}`
  const [file = refuse(), ...more] = rest
  return more.length > 0 ? refuse() : `${items[at] === '>' ? 'Set' : 'Add'}-Content ${argument(file)} ${text}`
}

/** What `echo` or `printf` prints, without the last line end. */
function printed([program, text = refuse(), ...values]: ShellWord[]): ShellWord {
  if (textOf(program) === 'echo' && values.length === 0) return text
  const format = textOf(program) === 'printf' ? (textOf(text) ?? refuse()) : refuse()
  const pieces = format.replace(/\\n$/, '').replaceAll('\\n', '\n').split('%s')
  return pieces.flatMap((piece, i) => [{ text: piece }, ...(values[i] ?? [])])
}

function simpleCommand(words: ShellWord[]): string {
  if (textOf(words[0]) === 'export') return words.slice(1).map(assignment).join('; ')
  const count = words.findIndex((word) => assignedName(word) === undefined)
  const [variables, [program, ...args]] = [words.slice(0, count), words.slice(count)]
  const name = textOf(program) ?? refuse()
  if (NOT_ON_WINDOWS.has(name) || !BARE.test(name)) refuse()
  if (name === 'mkdir' && textOf(args[0]) === '-p')
    return `$null = New-Item -ItemType Directory -Force ${args.slice(1).map(argument).join(', ')}`
  const restoring =
    variables.length > 0 ? [`Remove-Item ${variables.map((one) => `Env:${assignedName(one)}`).join(', ')}`] : []
  return [...variables.map(assignment), call(RENAMED.get(name) ?? name, args), ...restoring].join('; ')
}

/**
 * Version 5.1 loses quotation marks in an argument unless they have backslashes, and version 7 is told to do the same. Both hand other
 * signs to the cmd.exe of a `.cmd` file as syntax, so a name that contains one of those gets no line.
 */
function call(program: string, args: ShellWord[]): string {
  const texts = args.flat().flatMap((part) => ('text' in part ? part.text : []))
  if (texts.some((text) => /[&|<>]/.test(text) || (text.includes('"') && /[\s\\]/.test(text)))) refuse()
  const escaped = args.map((word) =>
    word.map((part) => ('text' in part ? { text: part.text.replaceAll('"', '\\"') } : part)),
  )
  const line = [program, ...escaped.map(argument)].join(' ')
  return texts.some((text) => text.includes('"')) ? `& { $PSNativeCommandArgumentPassing = 'Legacy'; ${line} }` : line
}

function assignedName([first]: ShellWord): string | undefined {
  return first && 'text' in first ? /^([A-Za-z_]\w*)=/.exec(first.text)?.[1] : undefined
}

function assignment(word: ShellWord): string {
  const name = assignedName(word) ?? refuse()
  const value = word.map((part, i) => (i === 0 && 'text' in part ? { text: part.text.slice(name.length + 1) } : part))
  return `$env:${name} = ${quoted(value)}`
}

/** An unquoted here-document expands variables. */
function hereDocument(file: string, lines: string[]): string {
  const parts = lines.join('\n').split(/(\\[$`\\]|\$\w+)/)
  const text = parts.map((one, i) =>
    i % 2 === 0 ? { text: one } : one[0] === '$' ? { variable: one.slice(1) } : { text: one.slice(1) },
  )
  return `Add-Content ${argument(wordsIn(splitLine(file)?.items ?? [])[0] ?? refuse())} ${quoted(text)}`
}

function wordsIn(items: readonly (ShellWord | ShellOperator)[]): ShellWord[] {
  return items.map((item) => (typeof item === 'string' ? refuse() : item))
}

/** Returns undefined unless the word is only text. */
function textOf(word: ShellWord | undefined): string | undefined {
  return word?.every((part) => 'text' in part) ? word.map(({ text }) => text).join('') : undefined
}

function argument(word: ShellWord): string {
  const text = textOf(word)
  return text !== undefined && BARE.test(text) && !text.includes(TOKEN) ? text : quoted(word)
}

/** Typographic quotation marks end a string, too. The placeholder of the token may become a variable, so it needs double ones. */
function quoted(word: ShellWord): string {
  const text = textOf(word)
  if (text !== undefined && !text.includes(TOKEN) && !text.includes('\n')) return `'${text.replace(/['‘-‛]/g, '$&$&')}'`
  const parts = word.map((part, i) => {
    if ('text' in part) return part.text.replace(/[`$"“-„]/g, '`$&').replaceAll('\n', '`n')
    if ('output' in part) return `$(${statement(part.output)})`
    const name = part.variable === 'HOME' ? 'HOME' : `env:${part.variable}`
    if (part.prefix) return `$(if ($${name}) { '${part.prefix}' + $${name} })`
    return /^[\w:?]/.test(textOf(word.slice(i + 1, i + 2)) ?? '') ? `\${${name}}` : `$${name}`
  })
  return `"${parts.join('')}"`
}
