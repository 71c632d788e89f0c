/**
 * Derives the variables and temporary files of `cairn run` from the descriptions of a format's clients (protocol/format/package-client.ts).
 * A module may still write them in `Format.environment`.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { ClientEnvironment, ClientTarget } from '../protocol/format/client-environment.js'
import { ANY_REPOSITORY, byFile, clientsOf, hasValue, settingsOf } from '../protocol/format/client-settings.js'
import type { Format } from '../protocol/format/format.js'
import type { ClientRepository, ConfiguredClient } from '../protocol/format/package-client.js'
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
  const clients = clientsOf(format, { isPublic: false, ...target })
  return environmentOfClients(clients, { folder: target.folder, hasToken: target.token !== undefined }, inherited)
}

export function environmentOfClients(
  clients: readonly ConfiguredClient[],
  { folder, hasToken }: { folder: string; hasToken: boolean },
  inherited: NodeJS.ProcessEnv,
): ClientEnvironment | undefined {
  const settings = clients.flatMap((client) => settingsOf(client, 'run', hasToken)).filter(hasValue)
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
    if (variable) variables[variable] = `${folder}/${name}`
  }
  return Object.keys(variables).length > 0 ? { variables, files } : undefined
}

/** The files may hold tokens. */
export async function writeClientFiles(folder: string, files: ClientEnvironment['files'] = {}): Promise<void> {
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name)
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, text, { mode: 0o600 })
  }
}

export function hasEnvironment(format: Format): boolean {
  return format.environment !== undefined || environmentOf(format, { ...ANY_REPOSITORY, folder: '' }) !== undefined
}
