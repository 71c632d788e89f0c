/**
 * `cairn completion`: prints a script for bash, zsh, fish or PowerShell. At each Tab, the script calls `cairn __complete WORD…`
 * with the words up to the cursor, and offers the lines that come back, without evaluating them. If there are none, the shell offers files.
 */
import { Argument, Command } from 'commander'
import type { Terminal } from '../terminal.js'

const SCRIPTS = {
  // The bash of macOS has neither mapfile nor compopt.
  bash: `_cairn() {
  local line="\${COMP_LINE:0:COMP_POINT}" words word
  read -r -a words <<< "$line"
  case "$line" in *' ') words+=('') ;; esac
  # Bash replaces only what follows the last = or : of a word.
  local typed="\${words[\${#words[@]}-1]}"
  local kept="\${typed%"$2"}"
  COMPREPLY=()
  while IFS= read -r word; do
    COMPREPLY+=("\${word#"$kept"}")
    case "$word" in */) compopt -o nospace 2>/dev/null ;; esac
  done < <(cairn __complete "\${words[@]:1}" 2>/dev/null </dev/null | cut -f 1)
}
complete -o default -F _cairn cairn
`,
  zsh: `_cairn() {
  local -a found
  found=(\${(f)"$(cairn __complete "\${(@)words[2,CURRENT]}" 2>/dev/null </dev/null | cut -f 1)"})
  (( $#found )) || { _files; return }
  compadd -- \${found:#*/}
  compadd -S '' -- \${(M)found:#*/}
}
(( $+functions[compdef] )) || { autoload -U compinit && compinit }
compdef _cairn cairn
`,
  fish: `function __cairn_complete
  set -l words (commandline -opc)
  set -e words[1]
  set -l typed (commandline -ct)
  set -g __cairn_found (cairn __complete $words "$typed" 2>/dev/null </dev/null)
  set -q __cairn_found[1]
end
complete -c cairn -f -n __cairn_complete -a '$__cairn_found'
`,
  // PowerShell 5.1 drops empty arguments, so the last word gets a space.
  powershell: `Register-ArgumentCompleter -Native -CommandName cairn, cairn.cmd, cairn.ps1 -ScriptBlock {
  param($current, $line, $cursor)
  $words = @($line.CommandElements | Select-Object -Skip 1 | Where-Object { $_.Extent.EndOffset -lt $cursor } | ForEach-Object { $_.Extent.Text })
  # cairn.cmd would hand other characters to cmd.exe, which evaluates them.
  $words = @($words + "$current " | ForEach-Object { $_ -replace '[^\\w@:/=.,+ -]', '_' })
  cairn __complete @words 2>$null | ForEach-Object { $_.Split("\`t")[0] }
}
`,
} as const

const IN_POWERSHELL = 'cairn completion powershell | Out-String | Invoke-Expression'

export function completionCommand(terminal: Terminal): Command {
  return new Command('completion')
    .description(
      `print a completion script: ${terminal.platform === 'win32' ? IN_POWERSHELL : 'source <(cairn completion bash)'}`,
    )
    .addArgument(new Argument('<shell>').choices(Object.keys(SCRIPTS)))
    .action((shell: keyof typeof SCRIPTS) => {
      terminal.out.write(SCRIPTS[shell])
    })
}
