/** The user's surroundings on Linux, macOS and Windows: the variables, and the folders for settings. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'

export type Variables = Readonly<Record<string, string | undefined>>

export interface Home {
  environment: Variables
  home: string
  /** `process.platform`, unless a test acts as another system. */
  platform: NodeJS.Platform
}

type VariablesOfPlatform = Pick<Home, 'environment' | 'platform'>

/** Windows ignores the case of names, but a copy of `process.env` does not. An empty variable counts as not set. */
export function variable({ environment, platform }: VariablesOfPlatform, name: string): string | undefined {
  const spelled = Object.keys(environment).find((one) => isSameName(one, name, platform))
  return environment[spelled ?? name] || undefined
}

/** The environment for another program. On Windows, each of `variables` also replaces its other spellings. */
export function withVariables({ environment, platform }: VariablesOfPlatform, variables: Variables = {}): Variables {
  const names = Object.keys(variables)
  const kept = Object.entries(environment).filter(([one]) => !names.some((name) => isSameName(one, name, platform)))
  return { ...Object.fromEntries(kept), ...variables }
}

function isSameName(a: string, b: string, platform: NodeJS.Platform): boolean {
  return platform === 'win32' ? a.toUpperCase() === b.toUpperCase() : a === b
}

export function configHome(home: Home): string {
  return variable(home, 'XDG_CONFIG_HOME') ?? join(home.home, '.config')
}

/** Windows's folder for the settings of a user's programs. */
export function appData(home: Home): string {
  return variable(home, 'APPDATA') ?? join(home.home, 'AppData', 'Roaming')
}

/** The folder of Cairn's own files: `~/.config/cairn`, and on Windows `%APPDATA%\cairn` unless an earlier version has used the former. */
export function cairnFolder(home: Home): string {
  const usual = join(configHome(home), 'cairn')
  if (home.platform !== 'win32') return usual
  const isInUse = ['credentials.json', 'connect.json'].some((name) => existsSync(join(usual, name)))
  return isInUse ? usual : join(appData(home), 'cairn')
}
