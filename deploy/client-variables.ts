/**
 * Derives the variables and temporary files of `cairn run` from the descriptions of a format's clients (protocol/format/package-client.ts).
 * A module may still write them in `Format.environment`.
 */
import type { ClientEnvironment, ClientTarget } from '../protocol/format/client-environment.js'
import { ANY_REPOSITORY, byFile, clientsOf, hasValue, settingsOf } from '../protocol/format/client-settings.js'
import type { Format } from '../protocol/format/format.js'
import type { ClientRepository } from '../protocol/format/package-client.js'
import { fileText, plainText } from '../protocol/format/settings-text.js'

type RunTarget = ClientTarget &
  Partial<Pick<ClientRepository, 'isPublic' | 'isLocal' | 'isRemote' | 'mirroredSite' | 'platform'>>

/** Returns undefined if no variable can point the format's clients at a repository. */
export function environmentOf(
  format: Format,
  target: RunTarget,
  inherited: NodeJS.ProcessEnv = {},
): ClientEnvironment | undefined {
  if (format.environment) return format.environment(target)
  const settings = clientsOf(format, { isPublic: false, ...target })
    .flatMap((client) => settingsOf(client, 'run', target.token !== undefined))
    .filter(hasValue)
  const variables: Record<string, string> = {}
  const files: Record<string, string> = {}
  for (const { variable, value, separator } of settings) {
    if (!variable) continue
    const others = separator && inherited[variable] ? separator + inherited[variable] : ''
    variables[variable] = plainText(value) + others
  }
  for (const [file, own] of byFile(settings)) {
    if (!file.temporary) continue
    const { name, variable } = file.temporary
    files[name] = `${fileText(file, own)}\n`
    if (variable) variables[variable] = `${target.folder}/${name}`
  }
  return Object.keys(variables).length > 0 ? { variables, files } : undefined
}

export function hasEnvironment(format: Format): boolean {
  return format.environment !== undefined || environmentOf(format, { ...ANY_REPOSITORY, folder: '' }) !== undefined
}
