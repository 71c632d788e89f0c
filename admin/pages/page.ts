/** An administration page as a value: its path, its content and the handlers of its forms. REST is its only access to data. */

import type { Format } from '../../protocol/format/format.js'
import type { Reply } from '../../protocol/http/reply.js'
import type { ReadingClient } from '../../protocol/runtime/reading/reader.js'
import type { Visitor } from '../console-accounts.js'
import type { FormFile } from '../file-form.js'
import type { FormEffects, Forms } from '../form.js'
import type { Content, Html } from '../html.js'
import type { RestClient, RestQuery, RestReader } from '../rest.js'
import type { LivePart } from '../table.js'
import type { RepositoryTab } from './repositories/tabs.js'
import type { ShellChoice } from './shell-choice.js'

export interface AdminPage {
  /** For example '/admin/users/{name}'. `{path*}` matches several segments. */
  readonly path: string
  /** Whether people who are not logged in may open the page. REST decides what they see on it. Default: no. */
  readonly isOpen?: true
  /** The link in the navigation of its area (index.ts), shown to those who may open the page. */
  readonly link?: { text: string; for: 'anybody' | 'user' | 'auditor' | 'administrator' }
  /** For pages about `{repository}`: the tab of the repository that the page belongs to. The layout shows its name and its tabs. */
  readonly tab?: RepositoryTab
  /** Throws when REST refuses a request; then no part of the page is shown. */
  show(context: PageContext): Promise<PageView | { download: Reply }>
  /** The part of the page that stays up to date while it is open. `show` puts it into the page with `live` (table.ts). */
  live?(context: LiveContext): Promise<LivePart>
  /** Handlers by form name. */
  readonly handlers?: Readonly<Record<string, (change: FormSubmission) => Promise<FormResult>>>
  /** Sentences above the buttons of forms, by form name. They are updated while somebody types. */
  readonly effects?: FormEffects
  /** Forms whose effect outlasts the session, such as creating a token. They require a log-in within the last ten minutes. */
  readonly needsFreshLogin?: readonly string[]
  /** Largest form that the page accepts. Default: 64 KiB. */
  readonly maxFormBytes?: number
  /**
   * REST requests that the page's script sends through the page, because REST does not accept the cookie of a session. By name; the body
   * is passed on as it is.
   */
  readonly transfers?: Readonly<Record<string, (transfer: TransferRequest) => RestTransfer>>
}

export interface TransferRequest {
  params: Record<string, string>
  query: URLSearchParams
}

export interface RestTransfer {
  method: 'GET' | 'POST' | 'PATCH' | 'DELETE'
  /** Made by `api`. */
  path: string
  query?: RestQuery
}

export interface PageView {
  /** The title of the browser's tab, and the heading unless `heading` is another one. Sections below it begin with `h2`. */
  title: string
  heading?: string
  /** Takes the place of breadcrumbs and heading, and has the `h1`. */
  head?: Html
  content: Content
  /** Breadcrumbs, from the top. Default: the registered pages whose paths are above this one. */
  trail?: readonly { text: string; path: string }[]
  /** The button beside the heading that adds an item to a list. It leads to the form, or to another page. */
  create?: { text: string } & ({ form: Html } | { path: string })
  /** Default: 200. */
  status?: number
}

export interface PageContext {
  params: Record<string, string>
  query: URLSearchParams
  visitor: Visitor
  /** The visitor, as one of the clients that take turns when long documents are read. */
  client: ReadingClient
  /** The request path without its query. */
  path: string
  /** Beginning of absolute URLs, as the visitor reaches the console. Without a trailing slash. */
  site: string
  /** The shell for which lines to copy are written. */
  shell: ShellChoice
  rest: RestReader
  forms: Forms
  nowMs: number
  /** Whether visitors can log in here: at the primary, not at a node. */
  hasAccounts: boolean
  /** Whether to show forms to this visitor. REST makes the actual decision. */
  administers: boolean
  audits: boolean
  /** Whether the visitor may administer the project with this key. */
  manages: (project: string) => boolean
  /** Whether the visitor may administer the repository with this key. */
  configures: (repository: string) => boolean
  /** Whether the visitor may publish something to the repository with this key. */
  publishes: (repository: string) => boolean
  /** Whether the visitor may remove something from the repository with this key. */
  removes: (repository: string) => boolean
  /** The name of a format, with its icon. */
  formatOf: (name: string) => Html
  /** The icon of a format alone. */
  signOf: (name: string) => Html
  /** All package formats. */
  formats: readonly FormatName[]
  /** Whether a recorded version has a page. Indexes, layers of images and the like are recorded under names that have none. */
  hasPage: (repository: string, recorded: { package: string; version: string }) => boolean
  /** The pages that the visitor may open from the navigation. */
  navigation: readonly { text: string; path: string }[]
}

export interface FormatName extends Pick<Format, 'name' | 'advisories'> {
  /** The name that people use for the ecosystem, such as Python. */
  title: string
}

/**
 * The context from which live parts are rendered. It is the same for all readers with the same rights, so that they can share the result.
 */
export type LiveContext = Pick<
  PageContext,
  'params' | 'query' | 'path' | 'rest' | 'nowMs' | 'administers' | 'formatOf' | 'signOf'
>

export interface FormSubmission {
  rest: RestClient
  form: URLSearchParams
  params: Record<string, string>
  visitor: Visitor
  /** The item that the form is about, where a page lists several. */
  of: string
  /**
   * Does something to each item that was chosen with the boxes of `Forms.selection`, one after the other. Throws if none was chosen, or the
   * first refusal, with the number of items that were done before.
   */
  chosen: (work: (item: string) => Promise<unknown>) => Promise<void>
  /** The file in the form, if it can carry one. */
  file: FormFile | undefined
}

/** The result of a form: a redirect with a sentence that says what was done, or a page that is shown only once. A `view` keeps the head and the tabs of the form's page. */
export type FormResult =
  | { redirect: string; notice: string }
  | { title: string; show: Content }
  | { view: (context: PageContext) => Promise<PageView> }

/** Builds a path below `/admin`. */
export function adminPath(parts: TemplateStringsArray, ...values: string[]): string {
  return `/admin${String.raw({ raw: parts }, ...values.map(encodeURIComponent))}`
}
