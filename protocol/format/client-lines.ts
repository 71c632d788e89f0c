/** Derives the guide of each client from its description (package-client.ts). A module may still write its guides in `Format.clients`. */

import type { RepositoryRecord } from '../contract/records/repositories.js'
import {
  type ClientGuide,
  type ClientLines,
  type GuideTarget,
  type MirroredSite,
  SHELL_TOKEN,
  TOKEN,
} from './client-guide.js'
import { ANY_REPOSITORY, byFile, clientsOf, hasValue, settingsOf } from './client-settings.js'
import { siteOf } from './download-site.js'
import type { Format } from './format.js'
import type { ClientRepository, ClientSetting, PackageClient, ValueSetting } from './package-client.js'
import { fileText, plainText } from './settings-text.js'

export function guidesOf(format: Format, target: GuideTarget): ClientGuide[] {
  if (format.clients) return format.clients(target)
  const inCi = described(format, target, { user: 'ci', sendsToken: true })
  return described(format, target).map((client) => {
    const { name, settings: _settings, settingsTitle: title, connect: _connect, ...lines } = client
    const settings = settingsOf(client, 'guide', true)
    const configure = linesFor(settings.filter(({ isCredential }) => !isCredential))
    const logIn = linesFor(settings.filter(({ isCredential }) => isCredential))
    const ci = ciLines(inCi.find((one) => one.name === name) ?? client)
    return {
      client: name,
      ...(configure && { configure: { ...configure, ...(title && { title }) } }),
      ...(logIn && { logIn }),
      ...(ci && { ci }),
      ...lines,
    }
  })
}

/** The line that installs a package with the format's main client. Lists have one for each version, so no settings are spelled. */
export function installLineOf(format: Format, target: GuideTarget): string | undefined {
  return (format.clients?.(target) ?? described(format, target))[0]?.install?.code
}

export function clientNamesOf(format: Format): string[] {
  return guidesOf(format, { ...ANY_REPOSITORY, user: 'YOU' }).map(({ client }) => client)
}

/** Whether `cairn connect` sets up any of the format's clients. */
export function canConnect(format: Format, mirroredSite?: MirroredSite): boolean {
  return (
    format.setups !== undefined || clientsOf(format, { ...ANY_REPOSITORY, mirroredSite }).some(({ connect }) => connect)
  )
}

export function guideKindOf({ type }: RepositoryRecord): Pick<GuideTarget, 'isRemote' | 'isVirtual'> {
  return { isRemote: type === 'remote', isVirtual: type === 'virtual' }
}

export function mirroredSiteOf(record: RepositoryRecord, formats: readonly Format[]): MirroredSite | undefined {
  const site = siteOf(record, formats.find(({ name }) => name === record.format)?.upstream)
  return site?.presetName === undefined ? undefined : { preset: site.presetName, addresses: [...site.addresses] }
}

function described(format: Format, target: GuideTarget, more?: Partial<ClientRepository>): PackageClient[] {
  const { isRemote = false, isVirtual, ...known } = target
  const kind = { isRemote, isLocal: !isRemote && !isVirtual }
  return clientsOf(format, { ...known, ...kind, token: TOKEN, sendsToken: !target.isPublic, ...more })
}

function ciLines(client: PackageClient): ClientLines | undefined {
  const settings = settingsOf(client, 'guide', true)
    .filter(hasValue)
    .flatMap(({ inCi, command: _command, file: _file, ...setting }): ValueSetting | [] => {
      if (inCi === undefined) return []
      return inCi === true ? { ...setting, isExported: true } : { ...setting, file: inCi }
    })
  const lines = linesFor(settings)
  return lines && { ...lines, code: lines.code.replaceAll(TOKEN, () => client.ciToken ?? SHELL_TOKEN) }
}

/** A step consists of commands or of the lines of one file. If it has more than that, commands append to its files. */
function linesFor(settings: readonly ClientSetting[]): ClientLines | undefined {
  const commands = settings.flatMap(({ command }) => command ?? [])
  const others = settings.filter(hasValue).filter(({ command }) => command === undefined)
  const exported = others.flatMap(({ isExported, variable, value }) =>
    isExported ? `${variable}=${plainText(value)}` : [],
  )
  if (exported.length > 0) commands.push(`export ${exported.join(' ')}`)
  const files = byFile(others).flatMap(([file, own]) =>
    file.name === undefined ? [] : { file: file.name, code: fileText(file, own) },
  )
  if (commands.length === 0 && files.length <= 1) return files[0]
  return { code: [...files.map(({ file, code }) => appending(file, code)), ...commands].join('\n') }
}

/** The here-document is not quoted, because the lines for CI have a variable in the place of the token. */
function appending(file: string, text: string): string {
  return `cat >> ${file} <<END\n${text.replace(/[$`]|\\(?=[$`\\\n]|$)/g, '\\$&')}\nEND`
}
