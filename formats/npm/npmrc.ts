/** Reads the credentials in npm's settings, which no client shows. */
import { dirname, join } from 'node:path'
import { basicAuthorization, type UserMachine } from '../../protocol/format/client-setup.js'

export type NpmSettings = ReadonlyMap<string, string>

/** The folder and those above it that have a package.json, the nearest first. */
export function projectFolders(folder: string, machine: UserMachine): string[] {
  const above = dirname(folder) === folder ? [] : projectFolders(dirname(folder), machine)
  return [folder, ...above.filter((one) => machine.exists(join(one, 'package.json')))]
}

/** Variables override the files, and an earlier file overrides a later one. */
export function readNpmSettings(paths: readonly string[], { read, environment }: UserMachine): NpmSettings {
  const expanded = (text: string): string =>
    text
      .trim()
      .replace(/^(["'])(.*)\1$/, '$2')
      .replace(/\$\{(\w+)\??\}/g, (_, name: string) => environment[name] ?? '')
  const lines = paths.toReversed().flatMap((path) => read(path).split(/\r?\n/))
  const ofFiles = lines.flatMap((line): [string, string][] => {
    const [name = '', ...value] = (line.split(/(?:^|\s)[#;]/)[0] ?? '').split('=')
    return value.length > 0 ? [[expanded(name), expanded(value.join('='))]] : []
  })
  const ofVariables = Object.entries(environment).flatMap(([variable, value]): [string, string][] => {
    const name = /^npm_config_(.+)/i.exec(variable)?.[1]
    return name && value ? [[name.startsWith('//') ? name : name.toLowerCase(), value]] : []
  })
  return new Map([...ofFiles, ...ofVariables])
}

/** `prefix`: how the names of the settings begin, such as `//host/path/:`. */
export function authorizationAt(settings: NpmSettings, prefix: string): string | undefined {
  const [token, pair, user, password] = ['_authToken', '_auth', 'username', '_password'].map((name) =>
    settings.get(prefix + name),
  )
  if (token) return `Bearer ${token}`
  if (pair) return `Basic ${pair}`
  return user && password ? basicAuthorization(user, Buffer.from(password, 'base64').toString()) : undefined
}

/** npm and pnpm take the credentials of the longest path that begins the URL. */
export function authorizationBelow(settings: NpmSettings, url: string): string | undefined {
  const parts = url
    .replace(/^https?:\/\//, '')
    .replace(/\/$/, '')
    .split('/')
  return parts
    .map((_, i) => `//${parts.slice(0, parts.length - i).join('/')}`)
    .flatMap((place) => [`${place}/:`, `${place}:`])
    .map((prefix) => authorizationAt(settings, prefix))
    .find(Boolean)
}
