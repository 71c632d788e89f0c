/** Variables for good: `cairn connect` writes them into a private file of its own, and gives the user's shells a line that reads it. */
import type { UserMachine } from '../../../protocol/format/client-setup.js'
import { type ClientFile, type ClientSetting, only } from '../../../protocol/format/package-client.js'
import { inShellOf } from '../../../protocol/format/powershell.js'
import { pathOf } from '../../../protocol/format/settings-place.js'
import { command } from '../../../protocol/runtime/shell-command.js'

export type SiteVariables = Record<string, string>

interface ShellFiles {
  variables: ClientFile
  /** The line that reads the variables. */
  reading: string
  profiles: readonly ClientFile[]
  /** How the line that sets a variable begins. */
  keyOf(variable: string): string
  note: string
}

/** Variables with the credentials of several servers, of which the user's own must stay. */
const SEPARATORS: SiteVariables = { DENO_AUTH_TOKENS: ';' }
const existing = (...paths: string[]) => paths.map((path) => ({ path, ifExists: true as const }))

const IN_SH = `"\${XDG_CONFIG_HOME:-$HOME/.config}/cairn/variables.sh"`
/** What a login shell reads, what other shells of bash read, and what zsh reads. A machine without one of the latter gets the line once. */
const PROFILES = [
  [],
  existing('~/.bashrc'),
  [
    ...existing('$ZDOTDIR/.zshenv', '$ZDOTDIR/.zshrc', '~/.zshenv', '~/.zshrc'),
    // A new Mac has zsh, which does not read .profile, and none of its files.
    ...['$ZDOTDIR/.zshenv', '~/.zshenv'].map((path) => ({ path, os: 'darwin' as const })),
  ],
].map(
  (own): ClientFile => ({
    syntax: 'lines',
    places: [...own, ...existing('~/.bash_profile', '~/.bash_login'), '~/.profile'],
  }),
)
const SH: ShellFiles = {
  variables: { syntax: 'lines', places: ['$XDG_CONFIG_HOME/cairn/variables.sh'] },
  reading: `[ ! -r ${IN_SH} ] || . ${IN_SH}`,
  profiles: PROFILES,
  keyOf: (variable) => `export ${variable}=`,
  note: 'New shells have these variables. Type `. ~/.config/cairn/variables.sh` in those that are open.',
}

const IN_POWERSHELL = '"$env:APPDATA\\cairn\\variables.ps1"'
const POWERSHELL: ShellFiles = {
  variables: { syntax: 'lines', places: ['$APPDATA/cairn/variables.ps1'] },
  reading: `if (Test-Path ${IN_POWERSHELL}) { . ${IN_POWERSHELL} }`,
  // Each version has a profile of its own. A machine with only one of them gets the line once.
  profiles: [0, -1].map((at) => ({
    syntax: 'lines',
    isOptional: true,
    places: [(machine) => powerShellProfiles(machine).at(at)],
  })),
  keyOf: (variable) => `$env:${variable} =`,
  note: `New windows of PowerShell have these variables, but cmd.exe and Git Bash do not. Type \`. ${IN_POWERSHELL}\` in those that are open.`,
}

export function shellFilesOf(platform: string): ShellFiles {
  return platform === 'win32' ? POWERSHELL : SH
}

export function variableSettings(variables: SiteVariables, platform: string): ClientSetting[] {
  const { variables: file, keyOf } = shellFilesOf(platform)
  return Object.entries(variables).flatMap(([variable, value]): ClientSetting[] => {
    const separator = SEPARATORS[variable]
    const others = separator ? `"\${${variable}:+${separator}$${variable}}"` : ''
    const line = `export ${variable}=${command`${value}`}${others}`
    return [
      { variable, value, command: line, ...(separator && { separator }) },
      ...only('connect', { file, key: keyOf(variable), value: inShellOf(platform, line) }),
    ]
  })
}

export function profileSettings(platform: string): ClientSetting[] {
  const { profiles, reading } = shellFilesOf(platform)
  return only('connect', ...profiles.map((file) => ({ file, key: reading, value: reading })))
}

/** Says why no shell would read the variables, if that is so. A renewal in the background may not find the profile that reads them. */
export function profileRefusal(machine: UserMachine): string | undefined {
  if (machine.platform !== 'win32' || powerShellProfiles(machine).length > 0) return undefined
  if (machine.exists(pathOf(POWERSHELL.variables, machine))) return undefined
  return 'It needs variables, and PowerShell has no profile to set them. Allow scripts, run `New-Item -Force $PROFILE` in PowerShell, and connect again'
}

/**
 * The folder Documents may have been moved or renamed, but PowerShell names its own folder there in PSModulePath. Version 5.1 forbids
 * scripts by default, and would greet its user with an error, so only version 7 gets a new profile.
 */
function powerShellProfiles({ environment, home, exists }: UserMachine): string[] {
  const named = (environment.PSMODULEPATH ?? '')
    .split(';')
    .filter((path) => !/[\\/](?:Program Files|Windows)[^\\/]*[\\/](?!Modules)/i.test(path))
    .flatMap((path) => /^(.*)[\\/]((?:Windows)?PowerShell)[\\/]Modules[\\/]?$/i.exec(path)?.slice(1) ?? [])
  const [documents = `${home}/Documents`, running] = named
  return ['PowerShell', 'WindowsPowerShell'].flatMap((version) => {
    const [forAllHosts, forConsole] = ['profile', 'Microsoft.PowerShell_profile'].map(
      (name) => `${documents}/${version}/${name}.ps1`,
    )
    const found = [forAllHosts, forConsole].find((path) => path !== undefined && exists(path))
    return found ?? (version === 'PowerShell' && running === version ? (forAllHosts ?? []) : [])
  })
}
