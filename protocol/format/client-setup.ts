/**
 * What `cairn connect` needs to know about a client: the entries of its settings files that point it at a repository, and how to ask it
 * which address it uses. The entries are derived from the client's description (package-client.ts). The command edits the files and runs
 * the programs.
 */
import { unescape as percentDecoded } from 'node:querystring'
import type { MirroredSite } from './client-guide.js'

export interface ClientSetup {
  /** The name of the client's program, and any other names under which it is installed. */
  programs: readonly [string, ...string[]]
  /** A local repository is added to the client's sources instead of replacing them, so it can be chosen without being named. */
  keepsOtherSources?: true
  /** The client downloads from a site of this kind. It is set up wherever there is a mirror of one, also before it is installed. */
  preset?: string
  /** The tool of a site does not exist on Windows, so it is not set up there in advance. */
  isAbsentOnWindows?: boolean
  /**
   * How the client gets the right to publish. `as-it-reads`: it sends the credential with which it reads, so it can also publish after a
   * connection without `publishing` whose token may write. `separately`: it publishes only with `publishing`. Default: connecting does
   * not set it up for publishing.
   */
  publishes?: 'as-it-reads' | 'separately'
  /** The ending of the packages that the client downloads, such as `.tgz`. Proxies often have rules of their own for such paths. */
  downloadEnding?: string
  /** Throws a `RegistryError` that says why the client cannot be set up. */
  files(target: SetupTarget, machine: UserMachine): SettingsFile[]
  /** The sources that the client uses in the working directory. Throws a `RegistryError` that says why this is unknown. */
  sources(ask: AskClient, machine: UserMachine, project: CheckedProject): Promise<ClientSource[]>
}

/** None of these texts has characters that need escaping. URLs have no trailing slash. */
export interface SetupTarget {
  /** The URL of the repository at the chosen node. */
  base: string
  key: string
  isLocal: boolean
  isPublic: boolean
  /** The token for reading. It may go to `site` and to all `otherSites`. */
  token: string | undefined
  publishing?: ClientPublishing | undefined
  /** The URL of the chosen node. */
  site: string
  /** Other URLs of this registry, which projects may name. */
  otherSites: readonly string[]
  /** The registries that repositories of this format stand in for. */
  mirrors: readonly { registry: string; key: string }[]
  mirroredSite?: MirroredSite | undefined
  /** The path of a file with all certificate authorities of the machine, if the node's is in none of the lists that clients bring along. */
  authorities?: string | undefined
}

/** The user has asked to publish to repositories of the client's format. */
export interface ClientPublishing {
  /** It reads all that the other token reads, and writes to these repositories. It goes to `site` only. */
  token: string
  /**
   * Local repositories, or virtual ones that take publishes. They include the repository that the client reads if that hands its publishes
   * to one of the others, because npm publishes where it reads.
   */
  keys: readonly string[]
}

export interface UserMachine {
  home: string
  /** XDG_CONFIG_HOME, or its default. */
  configHome: string
  platform: string
  /** On Windows, each variable also stands under its name in capital letters. */
  environment: Readonly<Record<string, string | undefined>>
  exists(path: string): boolean
  /** Returns '' for a missing file. */
  read(path: string): string
}

/** `words`: a key, a space and a value on each line. `lines`: an entry is a line, and its key is how it begins. `whole`: the file is a single entry. */
export const SYNTAX_NAMES = ['ini', 'python-ini', 'toml', 'words', 'yaml', 'json', 'xml', 'lines', 'whole'] as const
export type SyntaxName = (typeof SYNTAX_NAMES)[number]

export interface SettingsFile {
  path: string
  syntax: SyntaxName
  /** A section stands before the entries in it. */
  entries: SettingsEntry[]
  /** A sentence that the user should read with the change. */
  note?: string
}

export interface SettingsEntry {
  /** The enclosing sections and the entry's name. `NAME FIELD=VALUE` selects one of several TOML tables or XML elements of one name. */
  key: string[]
  /** The entry as it is written, with its name. A function gets the present entry, in order to extend it. */
  text: string | ((present: string | undefined) => string)
  /** The text is an empty section, which is written only if the section is missing. */
  isSection?: true
  /** The entry is only replaced, and not added. */
  ifPresent?: true
}

export function section(key: string[], text: string): SettingsEntry {
  return { key, text, isSection: true }
}

export interface ClientSource {
  /** A URL, or words such as 'its default registry'. */
  address: string
  /** The packages that come from there, unless it is the main source. */
  scope?: string
  /** The project's file that names the address. Unlike a setting, it may name any node of the fleet. */
  file?: string
  /** The header that the client sends there. null: it sends none. Default: the credentials in `address`, or else it is not known. */
  authorization?: string | null | undefined
  /** A sentence that says why the client would fail, if its settings show that already. */
  problem?: string | undefined
  /** What to tell the user if the client has no credentials there or `address` is no URL, and connecting again would not help. */
  remedy?: string
  trial?: ClientTrial | undefined
  /** For a client that cannot make a trial. Default: it is not known which certificates it accepts. */
  trust?: ClientTrust
}

/** The certificate authorities that a client knows besides the public ones. */
export interface ClientTrust {
  hasSystemStore?: true
  /** The variable that names a file with authorities. */
  variable?: string
}

/** A command with which the client makes one request to a source, and to no other server. It is run only for addresses of the fleet. */
export interface ClientTrial extends Omit<ClientQuestion, 'mayFail'> {
  args: string[]
  /** The command asks for the name in absent-name.ts, and the client reports the registry's answer like this. Default: it succeeds. */
  absent?: RegExp
}

export interface ProjectFile {
  file: string
  text: string
}

/** The folder in which the check runs. */
export interface CheckedProject {
  folder: string
  /** The URL of the node to which the machine is connected. */
  site: string | undefined
  /** The files of this or another folder whose names match, without their lines of comments. */
  files(name: RegExp, folder?: string): ProjectFile[]
  /** Like `files`, from the nearest folder of the checkout that has any. The lock file of a workspace lies above its members. */
  lockFiles(name: RegExp): ProjectFile[]
  /** The distinct URLs of repositories that a text names. */
  addressesIn(text: string): string[]
}

export function basicAuthorization(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
}

/** The header for the credentials in a URL, if it has any. */
export function authorizationIn(address: string): string | undefined {
  const { username, password } = URL.canParse(address) ? new URL(address) : { username: '', password: '' }
  return username || password ? basicAuthorization(percentDecoded(username), percentDecoded(password)) : undefined
}

/** Runs the client with the user's environment, and returns its standard output. Questions must not make the client use the network. */
export type AskClient = (args: string[], options?: ClientQuestion) => Promise<string>

export interface ClientQuestion {
  variables?: Record<string, string>
  /** Default: the folder in which the check runs. */
  folder?: string
  /** Files to write into `SCRATCH` first, by name. */
  files?: Record<string, string>
  /** The client answers with an error, so both of its streams are returned whatever its exit code is. */
  mayFail?: true
}

/** Stands for a temporary folder in the arguments of a question. */
export const SCRATCH = '{scratch}'
