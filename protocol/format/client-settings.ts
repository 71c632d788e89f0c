/** What all uses of a client's description share: the repository that the format gets, and the choice of settings. */
import { TOKEN } from './client-guide.js'
import type { Format } from './format.js'
import type {
  ClientFile,
  ClientRepository,
  ClientSetting,
  ClientUse,
  ConfiguredClient,
  PackageClient,
  ValueSetting,
} from './package-client.js'

/** What a use knows about the repository. `token` is undefined for anonymous clients. */
type KnownOfRepository = Pick<ClientRepository, 'base' | 'key' | 'isPublic'> &
  Partial<Omit<ClientRepository, 'token'>> & { token: string | undefined }

export function clientsOf(format: Format, known: KnownOfRepository): PackageClient[] {
  return format.packageClients?.(clientRepository(known)) ?? []
}

export function clientRepository({ token, ...known }: KnownOfRepository): ClientRepository {
  // A registry takes a token with any user name.
  const { base, platform = 'linux', user = 'token', sendsToken = token !== undefined } = known
  const { host, hostname, protocol } = new URL(base)
  // Most settings files take a backslash for an escape, and Windows takes both kinds of slash.
  const portable = (path: string): string => (platform === 'win32' ? path.replaceAll('\\', '/') : path)
  return {
    host,
    hostname,
    isHttp: protocol === 'http:',
    isLocal: false,
    isRemote: false,
    user,
    token: token ?? TOKEN,
    sendsToken,
    authorized: (url, name = user) =>
      sendsToken ? url.replace('://', () => `://${encodeURIComponent(name)}:${token}@`) : url,
    site: base.replace(/\/repository\/.*/s, ''),
    otherSites: [],
    mirrors: [],
    platform,
    ...known,
    folder: portable(known.folder ?? ''),
    authorities: known.authorities && portable(known.authorities),
  }
}

/** The repository for questions about a format's clients as such: their names, and the uses that they have. */
export const ANY_REPOSITORY = { base: 'https://registry.example', key: 'example', isPublic: true, token: TOKEN }

export function settingsOf({ settings = [] }: ConfiguredClient, use: ClientUse, hasToken: boolean): ClientSetting[] {
  return settings
    .filter((setting) => setting !== false)
    .filter(({ only, isCredential }) => (only?.includes(use) ?? true) && (hasToken || !isCredential))
}

export function hasValue(setting: ClientSetting): setting is ValueSetting {
  return setting.value !== undefined
}

/** The settings of each file, in the order in which the files are first named. */
export function byFile(settings: readonly ClientSetting[]): [ClientFile, ValueSetting[]][] {
  const files = new Map<ClientFile, ValueSetting[]>()
  for (const setting of settings)
    if (setting.file) files.set(setting.file, [...(files.get(setting.file) ?? []), setting])
  return [...files]
}
