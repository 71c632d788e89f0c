/** `cairn completion`: prints a script that completes commands and options in bash, zsh, fish or PowerShell. It is generated from the commands. */
import { Argument, Command } from 'commander'
import type { Terminal } from '../terminal.js'

interface Entry {
  /** Names of the command and its parents, '' at the top. */
  path: string
  words: { word: string; help: string }[]
}

const SHELLS = ['bash', 'zsh', 'fish', 'powershell'] as const
const IN_POWERSHELL = 'cairn completion powershell | Out-String | Invoke-Expression'

/** `program` is called when the command runs, after all commands were added. */
export function completionCommand(terminal: Terminal, program: () => Command): Command {
  return new Command('completion')
    .description(
      `print a completion script: ${terminal.platform === 'win32' ? IN_POWERSHELL : 'source <(cairn completion bash)'}`,
    )
    .addArgument(new Argument('<shell>').choices(SHELLS))
    .action((shell: (typeof SHELLS)[number]) => {
      terminal.out.write(completionScript(shell, program()))
    })
}

export function completionScript(shell: (typeof SHELLS)[number], program: Command): string {
  const entries = entriesOf(program, [])
  if (shell === 'fish') return fish(entries)
  if (shell === 'powershell') return powerShell(entries)
  const script = bash(entries)
  return shell === 'zsh' ? `autoload -U +X bashcompinit && bashcompinit\n${script}` : script
}

function entriesOf(command: Command, path: string[]): Entry[] {
  const options = command.options.flatMap((option) =>
    option.long ? [{ word: option.long, help: option.description }] : [],
  )
  const commands = command.commands.map((child) => ({ word: child.name(), help: child.description() }))
  const below = command.commands.flatMap((child) => entriesOf(child, [...path, child.name()]))
  return [{ path: path.join(' '), words: [...commands, ...options, { word: '--help', help: 'show help' }] }, ...below]
}

/** The words typed so far, without options, select the entry. If no word of the entry fits, files are offered. */
function bash(entries: Entry[]): string {
  const cases = entries.map(
    ({ path, words }) => `    ${quoted(path)}) words=${quoted(words.map(({ word }) => word).join(' '))} ;;`,
  )
  return `_cairn() {
  local current="\${COMP_WORDS[COMP_CWORD]}" path="" next word words=""
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$word" in -*) continue ;; esac
    next="\${path:+$path }$word"
    case "$next" in ${entries
      .filter(({ path }) => path !== '')
      .map(({ path }) => quoted(path))
      .join('|')}) path="$next" ;; esac
  done
  case "$path" in
${cases.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _cairn cairn
`
}

function fish(entries: Entry[]): string {
  const lines = entries.flatMap(({ path, words }) => {
    const names = path === '' ? [] : path.split(' ')
    const children = words.filter(({ word }) => !word.startsWith('-')).map(({ word }) => word)
    const seen = names.map((name) => `__fish_seen_subcommand_from ${name}`)
    const unseen = children.length > 0 ? [`not __fish_seen_subcommand_from ${children.join(' ')}`] : []
    const condition = [...seen, ...unseen].join('; and ') || 'true'
    return words.map(
      ({ word, help }) =>
        `complete -c cairn -n ${quoted(condition)} ${word.startsWith('--') ? `-l ${word.slice(2)}` : `-f -a ${word}`} -d ${quoted(help)}`,
    )
  })
  return `${lines.join('\n')}\n`
}

/** Only names stand in the script. It is ASCII, so that the console's code page does not matter. */
function powerShell(entries: Entry[]): string {
  const rows = entries.map(
    ({ path, words }) => `    ${quoted(`cairn ${path}`.trim())} = ${quoted(words.map(({ word }) => word).join(' '))}`,
  )
  return `Register-ArgumentCompleter -Native -CommandName cairn, cairn.cmd, cairn.ps1 -ScriptBlock {
  param($current, $line, $cursor)
  $words = @{
${rows.join('\n')}
  }
  $path = 'cairn'
  foreach ($word in $line.CommandElements | Select-Object -Skip 1) {
    if ($word.Extent.EndOffset -lt $cursor -and $words.ContainsKey("$path $word")) { $path = "$path $word" }
  }
  $words[$path].Split(' ') | Where-Object { $_.StartsWith($current) }
}
`
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", '’')}'`
}
