/**
 * The one description of a package client: its settings for a repository, and the lines that install and publish with it. Everything else
 * is derived from that, so the name and the value of a setting stand once. A setting lists the ways in which the client can be given it,
 * and each use takes the way that suits it:
 *
 * - The guide (the tab Connect, snippets and the manual) shows its `command`, or else its entry in a file that has a `name`.
 * - `cairn run` sets its `variable`, and writes its entry into a file that is `temporary`.
 * - `cairn connect` writes its entry into a file that has `places`.
 *
 * A use leaves out a setting that has no way for it.
 */
import type { ClientGuide, InstalledPackage, MirroredSite } from './client-guide.js'
import type { ClientPublishing, ClientSetup, SyntaxName, UserMachine } from './client-setup.js'

export interface PackageClient extends Omit<ClientGuide, 'client' | 'configure' | 'logIn'> {
  name: string
  /** A list may contain `false`, for a setting that this repository does not need. */
  settings?: readonly (ClientSetting | false)[]
  /** The title of the guide's step with the settings. Default: "Set up". */
  settingsTitle?: string
  /** Default: `cairn connect` leaves the client alone. */
  connect?: ConnectSupport
}

/** What the commands need in order to write settings. Build tools, which install nothing, are described by this alone. */
export interface ConfiguredClient extends Pick<PackageClient, 'settings'> {
  connect?: Pick<ConnectSupport, 'refusal' | 'note'>
}

export type ClientUse = 'guide' | 'run' | 'connect'
export type ClientSetting = ValueSetting | CommandSetting

interface SettingScope {
  /** The setting only logs the client in. The guide shows it under "Log in", and the commands leave it out if they have no token. */
  isCredential?: true
  /** Default: every use for which the setting has a way. */
  only?: readonly ClientUse[]
}

/** A setting that only a command can make. */
interface CommandSetting extends SettingScope {
  command: string
  value?: never
  variable?: never
  file?: never
}

export interface ValueSetting extends SettingScope {
  /** `cairn connect` adds the items of a list to those that the user has. */
  value: SettingValue
  /** Lines for a shell that make the setting for good. */
  command?: string
  variable?: string
  /** The variable is a list with this separator, and `cairn run` puts the value before the items that the user has. */
  separator?: string
  /** The guide exports the variable, because the client has no other place for the setting. */
  isExported?: true
  /** The guide's lines for CI export the variable, or write the entry into this file. */
  inCi?: true | ClientFile
  file?: ClientFile
  /**
   * The entry's name, or the enclosing sections and the name. `NAME FIELD=VALUE` selects one of several TOML tables or XML elements of one
   * name. A file without a syntax has no keys.
   */
  key?: string | readonly string[]
  /** `cairn connect` only replaces the entry, and does not add it. */
  ifPresent?: true
  /** `cairn connect` only adds the entry, and leaves one that the user has made. */
  ifAbsent?: true
  /** `cairn connect` writes the entry only on a machine for which this holds. */
  when?: (machine: UserMachine) => boolean
}

export type SettingValue = string | boolean | readonly SettingValue[] | { readonly [name: string]: SettingValue }

/** A file with settings. The settings of one file share one such object. */
export interface ClientFile {
  /** Default: the values of its settings are its lines, and `cairn connect` replaces the whole file. */
  syntax?: SyntaxName
  /** What the guide calls the file, such as `~/.netrc` or `pom.xml`. */
  name?: string
  /** Where the file is on a user's machine. The first place that applies counts. */
  places?: readonly SettingsPlace[]
  /** If no place applies, `cairn connect` leaves the file out, instead of refusing the client. */
  isOptional?: true
  /** Its name in the `folder` of `cairn run`, and the variable that tells the client its path. */
  temporary?: { name: string; variable?: string }
}

/**
 * A path begins with `~`, or with a `$VARIABLE`, in which case it applies only if that is set. `$XDG_CONFIG_HOME` and `$APPDATA` have their defaults.
 * A function is for rules that a path cannot express.
 */
export type SettingsPlace =
  | string
  | { path: string; os?: 'linux' | 'darwin' | 'win32'; ifExists?: true }
  | ((machine: UserMachine) => string | undefined)

/** `sources` should import its code when it is called, since servers load the descriptions, too. */
export interface ConnectSupport extends Omit<ClientSetup, 'files'> {
  /** A sentence that says why the client cannot be set up, if that is so. */
  refusal?(machine: UserMachine): string | undefined
  /** A sentence that the user should read with the change. */
  note?: string
}

/** A repository, as its clients reach it. URLs have no trailing slash. */
export interface ClientRepository {
  base: string
  key: string
  /** The host of `base` with its port, and without it. */
  host: string
  hostname: string
  /** It has no https, which many clients must be told. */
  isHttp: boolean
  isPublic: boolean
  isLocal: boolean
  isRemote: boolean
  user: string
  /** The token, or a placeholder for it. Tokens have no characters that need escaping. */
  token: string
  /** The client sends the token when it reads. In the guide it does so for a private repository, and otherwise whenever there is a token. */
  sendsToken: boolean
  /** Puts the credentials into a URL if the client sends them when it reads. */
  authorized: (url: string, user?: string) => string
  /** What to install. Default: an example. */
  package?: InstalledPackage
  /** The URL of the primary or node. */
  site: string
  /** For `cairn connect`: `token` can only read, and this one publishes. */
  publishing?: ClientPublishing | undefined
  /** For `cairn connect`: other URLs of this registry, which projects may name. They may get `token`. */
  otherSites: readonly string[]
  /** For `cairn connect`: the registries that repositories of this format stand in for. */
  mirrors: readonly { registry: string; key: string }[]
  mirroredSite?: MirroredSite | undefined
  /** For `cairn run`: the folder of the temporary files. For `cairn connect`: the user's home. It has forward slashes on Windows, too. */
  folder: string
  /** The user's system, as Node names it. The guide has only 'linux' and 'win32'. */
  platform: string
  /** For `cairn connect`: the path of the machine's certificate authorities, if the client's own list lacks that of the node. */
  authorities?: string | undefined
}

/** A repository to which the user has asked to publish, with its URL and the token for that. */
export interface PublishDestination {
  key: string
  base: string
  token: string
}

export function destinationsOf({ site, publishing }: ClientRepository): PublishDestination[] {
  return publishing?.keys.map((key) => ({ key, base: `${site}/repository/${key}`, token: publishing.token })) ?? []
}

/** The token for the URL of the repository itself, for a client that cannot have two for one URL. */
export function ownToken({ key, token, publishing }: ClientRepository): string {
  return publishing?.keys.includes(key) ? publishing.token : token
}

/** A name for the settings of one of `otherSites`. Different URLs get different names, of letters, digits, `-` and `_`. */
export function labelOf(site: string): string {
  const spelled = (sign: string): string => (sign === '.' ? '-' : `_${sign.charCodeAt(0).toString(16)}`)
  return `cairn-${site.replace('https://', '').replace(/[^a-z0-9]/g, spelled)}`
}

/** Restricts settings to one use. */
export function only(use: ClientUse, ...settings: (ClientSetting | false)[]): ClientSetting[] {
  return settings.flatMap((setting) => (setting ? { ...setting, only: [use] } : []))
}
