/**
 * Runs the administration pages: finds the page for a path, renders it, and carries out the forms posted to it.
 * A visitor without a session is redirected to the log-in page. When REST refuses a form, the page shows the reason and keeps
 * the input.
 */

import { isIndexSet } from '../protocol/contract/records/packages.js'
import { ownFormatName } from '../protocol/format/own-name.js'
import { readForm } from '../protocol/http/body.js'
import { parsePath } from '../protocol/http/path.js'
import { clientOf } from '../protocol/http/reading-client.js'
import { empty, type Reply } from '../protocol/http/reply.js'
import { type HttpRequest, siteUrl } from '../protocol/http/request.js'
import { repositoryOrCache } from '../protocol/registry/access/cache-rights.js'
import { publishMemberOf } from '../protocol/registry/kinds/nested.js'
import { hasReviews } from '../protocol/registry/rules/review.js'
import { endpointMatcher } from '../protocol/rest/api/match.js'
import { quarantineList } from '../protocol/rest/shapes/quarantine.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { questionBefore } from './confirmation.js'
import type { Visitor } from './console-accounts.js'
import { handleFileForm } from './file-form.js'
import { EFFECT, Forms, type RefusedForm } from './form.js'
import { formatName, formatSign } from './format-name.js'
import { type Content, html } from './html.js'
import { type NavigationArea, pageHeading, pageReply } from './layout.js'
import { navigationOf } from './navigation.js'
import { noticeIn, withNotice } from './notice.js'
import { headed } from './page-head.js'
import { pages } from './pages/index.js'
import type { AdminPage, FormResult, FormSubmission, LiveContext } from './pages/page.js'
import type { RepositoryStanding } from './pages/repositories/tabs.js'
import { ownerNote } from './pages/settings/configuration.js'
import { shellOf } from './pages/shell-choice.js'
import { api, relay, restClient, restReader } from './rest.js'
import type { ConsoleSiteSource, PageSource } from './site-source.js'

/** A refused form shows what was typed, except for a pasted file that is longer than this. */
const LONGEST_SHOWN_AGAIN = 1024 * 1024
/** These tabs of a repository show further fields of its settings. */
const SETTING_TABS: readonly AdminPage['tab'][] = ['rules', 'signatures', 'retention']

export interface PageContent {
  title: string
  content: Content
  status?: number | undefined
  headers?: Record<string, string> | undefined
  /** The areas, of which one has the page. Default: none has it. */
  areas?: readonly NavigationArea[]
}

/** Builds replies for the administration pages, in the layout that all pages share. */
export interface PageReplies {
  page(answered: PageContent): Reply
  refused(error: unknown): { problem: string; status: number; headers: Record<string, string> }
  toLogin(): Reply
}

/** The result is undefined when no page has this path. */
export function pageFinder<S extends PageSource>(source: S): (request: HttpRequest) => PageVisit<S> | undefined {
  const matcher = endpointMatcher(pages.map((page) => ({ page, method: 'GET', path: page.path })))
  return (request) => {
    const path = pathOf(request)
    const match = path === undefined ? undefined : matcher.match('GET', path)
    return match?.kind === 'found' ? { source, page: match.route.endpoint.page, params: match.params } : undefined
  }
}

/** The page that belongs to a request. */
export interface PageVisit<S extends PageSource = PageSource> {
  source: S
  page: AdminPage
  params: Record<string, string>
}

export async function showPage(
  visit: PageVisit,
  request: HttpRequest,
  visitor: Visitor,
  frame: PageReplies,
): Promise<Reply> {
  if (!visitor.session && !visit.page.isOpen) return frame.toLogin()
  return renderPage(visit, request, visitor, frame, undefined)
}

/** The part of the page that changes while it is open. undefined: there is none, or not for this visitor. */
export function liveView({ source, page, params }: PageVisit, request: HttpRequest, visitor: Visitor) {
  const { live } = page
  if (!live || (!visitor.session && !page.isOpen)) return undefined
  const render = () => live(liveContext({ source, page, params }, request, visitor))
  return { rights: rightsOf(source, visitor), render }
}

/** Visitors with the same value see the same. All administrators see everything; a token may have fewer rights than its user. */
function rightsOf({ gate }: Pick<PageSource, 'gate'>, { principal, session }: Visitor): string {
  const user = gate.mayAdminister(principal) ? true : principal.user?.name
  return JSON.stringify([user, principal.token?.id, session !== undefined])
}

function liveContext({ source, params }: PageVisit, request: HttpRequest, visitor: Visitor): LiveContext {
  const query = new URLSearchParams(request.query)
  const format = query.get('format')
  if (format) query.set('format', ownFormatName(source.formats, format))
  return {
    params,
    query,
    path: request.path,
    nowMs: source.nowMs(),
    rest: restReader(source.rest, request, visitor),
    formatOf: (name) => formatName(source.formats, name),
    signOf: (name) => formatSign(source.formats, name),
    // Changes need a session, and nodes have none.
    administers: visitor.session !== undefined && source.gate.mayAdminister(visitor.principal),
  }
}

export async function submitForm(
  visit: PageVisit<ConsoleSiteSource>,
  request: HttpRequest,
  visitor: Visitor,
  frame: PageReplies,
): Promise<Reply> {
  if (new URLSearchParams(request.query).has(EFFECT)) return replyWithEffect(visit, request, visitor)
  let failed: RefusedForm | undefined
  try {
    const done = await handleFileForm(request, visit.page.maxFormBytes, (form, file) => {
      const rest = restClient(visit.source, request, visitor, form)
      const [name, of] = [form.get('do') ?? '', form.get('of') ?? '']
      failed = { name, of, problem: '', typed: form }
      return handleForm(visit, request, { rest, form, file, visitor })
    })
    if ('show' in done) return frame.page({ title: done.title, content: done.show })
    if ('view' in done)
      return await renderPage(
        { ...visit, page: { ...visit.page, show: done.view } },
        request,
        visitor,
        frame,
        undefined,
      )
    const location = withNotice(done.redirect, done.notice, visitor)
    return empty(303, { location, 'cache-control': 'no-store' })
  } catch (error) {
    const { problem, status, headers } = frame.refused(error)
    if (!failed) return frame.page({ title: 'Error', content: problemPage('Error', problem), status, headers })
    const typed = new URLSearchParams([...failed.typed].filter(([, value]) => value.length <= LONGEST_SHOWN_AGAIN))
    return renderPage(visit, request, visitor, frame, { failed: { ...failed, problem, typed }, status, headers })
  }
}

/** What the form would do if it were sent now. */
async function replyWithEffect(
  { source, page }: PageVisit<ConsoleSiteSource>,
  request: HttpRequest,
  visitor: Visitor,
): Promise<Reply> {
  const form = await readForm(request, page.maxFormBytes)
  source.console.demandOwn(request, visitor, form.get('csrf') ?? '')
  return pageReply(html`${named(page.effects, form.get('do'), 'form')(form)}`.text)
}

/** Whether a page's script sends the request. Browsers do not let other pages set this header. */
export function isTransfer({ headers }: HttpRequest): boolean {
  return headers.has('x-csrf-token')
}

/** Passes a request of the page's script on to REST, and returns REST's reply, also if it is a refusal. */
export async function transfer(
  { source, page, params }: PageVisit<ConsoleSiteSource>,
  request: HttpRequest,
  visitor: Visitor,
): Promise<Reply> {
  source.console.demandOwn(request, visitor, undefined)
  const query = new URLSearchParams(request.query)
  const asked = named(page.transfers, query.get('do'), 'request')
  return relay(source.rest, request, visitor, asked({ params, query }))
}

async function handleForm(
  { source, page, params }: PageVisit<ConsoleSiteSource>,
  request: HttpRequest,
  { rest, form, file, visitor }: Omit<FormSubmission, 'params' | 'of' | 'chosen'>,
): Promise<FormResult> {
  const name = form.get('do') ?? ''
  const change = named(page.handlers, name, 'form')
  const { console } = source
  const question = page.needsFreshLogin?.includes(name) && (await questionBefore(form, { console, request, visitor }))
  if (question) return question
  return change({
    rest,
    form,
    file,
    params,
    visitor,
    of: form.get('of') ?? '',
    chosen: (work) => doEach(form.getAll('of'), work),
  })
}

function named<T>(all: Readonly<Record<string, T>> | undefined, name: string | null, what: string): T {
  const one = all && name !== null && Object.hasOwn(all, name) ? all[name] : undefined
  if (one === undefined) throw new RegistryError('invalid', `This page has no such ${what}; load it again`)
  return one
}

async function doEach(items: readonly string[], work: (item: string) => Promise<unknown>): Promise<void> {
  if (items.length === 0) throw new RegistryError('invalid', 'Nothing was chosen')
  for (const [done, item] of items.entries())
    try {
      await work(item)
    } catch (error) {
      if (done === 0 || !(error instanceof RegistryError)) throw error
      throw new RegistryError(error.kind, `${done} of ${items.length} are done. ${error.message}`, { code: error.code })
    }
}

async function renderPage(
  { source, page, params }: PageVisit,
  request: HttpRequest,
  visitor: Visitor,
  frame: PageReplies,
  after: { failed: RefusedForm; status: number; headers: Record<string, string> } | undefined,
): Promise<Reply> {
  const forms = new Forms(request.path, visitor, after?.failed ?? interruptedForm(page, request), page.effects)
  const context = liveContext({ source, page, params }, request, visitor)
  const isLoggedIn = visitor.session !== undefined
  const changes = (key: string, action: 'write' | 'delete') => {
    const named = source.metadata.repository(key)
    const record =
      (named && action === 'write' && publishMemberOf(named, (one) => source.metadata.repository(one))) || named
    const isOwn = isLoggedIn && record?.type === 'local'
    return isOwn && source.gate.allowedPrefixes(visitor.principal, record, [action]).length > 0
  }
  const standingIn = (key: string): RepositoryStanding => {
    const record = repositoryOrCache(source.metadata, key)
    const mayConfigure = record !== undefined && source.gate.decide(visitor.principal, 'admin', record).allowed
    const type = record?.type ?? 'local'
    return {
      type,
      format: record?.format ?? '',
      isPublic: record?.public ?? false,
      snapshotOf: record?.snapshot?.source.key,
      isPlain: source.formats.some(({ name, isPlain }) => isPlain && name === record?.format),
      isPermanent:
        type === 'local' && source.formats.some(({ name, isPermanent }) => isPermanent && name === record?.format),
      isSignable: source.formats.some(({ name, signatures }) => signatures && name === record?.format),
      publishes: changes(key, 'write'),
      removes: changes(key, 'delete'),
      configures: isLoggedIn && mayConfigure,
      hasQuarantine: record?.rules?.holdsNew === true || page.tab === 'quarantine',
    }
  }
  const areas = navigationOf(source, visitor, page)
  const audits = isLoggedIn && source.gate.mayAudit(visitor.principal)
  try {
    const shown = await page.show({
      ...context,
      visitor,
      forms,
      audits,
      site: siteUrl(request),
      shell: shellOf(request, context.query),
      client: clientOf(request, visitor.principal),
      manages: (key) => {
        const project = source.metadata.access('project', key)
        return isLoggedIn && project !== undefined && source.gate.manages(visitor.principal, project)
      },
      hasAccounts: 'console' in source,
      publishes: (key) => standingIn(key).publishes,
      removes: (key) => standingIn(key).removes,
      configures: (key) => standingIn(key).configures,
      formats: source.formats.map(({ name, title = name, advisories }) => ({
        name,
        title,
        ...(advisories && { advisories }),
      })),
      hasPage: (key, recorded) => {
        const format = source.formats.find(({ name }) => name === source.metadata.repository(key)?.format)
        return !isIndexSet(recorded.package) && format?.isVersion?.(recorded) !== false
      },
      navigation: areas.flatMap(({ links }) => links),
    })
    if ('download' in shown) return shown.download
    const isWaiting = isLoggedIn && page.tab !== undefined && (await hasQuarantinedVersions(source, context))
    const { title, head, content } = headed(shown, {
      page,
      params,
      areas,
      path: request.path,
      query: context.query,
      isRefused:
        forms.wasRefused('create') ||
        (shown.create !== undefined && 'form' in shown.create && forms.isRefusedIn(shown.create.form)),
      formatOf: context.formatOf,
      // Auditors see how everything works.
      standingIn: (key) => ({
        ...standingIn(key),
        ...(audits && { configures: true }),
        ...(isWaiting && { hasQuarantine: true }),
      }),
    })
    const isSetting = page.tab !== undefined && SETTING_TABS.includes(page.tab)
    const owner =
      audits && (await ownerNote(context.rest, isSetting ? `/browse/${params.repository}/settings` : request.path))
    const whole = html`${head}${!after && noticeIn(context.query, visitor)}${forms.unshownProblem}${owner}${content}`
    if (!after) return frame.page({ title, content: whole, status: shown.status, areas })
    // Screen readers read the title first.
    return frame.page({ title: `Error: ${title}`, content: whole, status: after.status, headers: after.headers, areas })
  } catch (error) {
    const refused = frame.refused(error)
    // The reason for refusing the form matters more than the reason for not rendering the page.
    const { problem, status, headers } = after ? { ...after, problem: after.failed.problem } : refused
    const title = after ? 'Error' : status === 403 ? 'You may not see this page' : 'Page not available'
    return frame.page({ title, content: problemPage(title, problem), status, headers, areas })
  }
}

/** Validators can quarantine versions even if the repository does not quarantine every new one. */
async function hasQuarantinedVersions({ metadata }: PageSource, { rest, params }: LiveContext): Promise<boolean> {
  const record = metadata.repository(params.repository ?? '')
  if (!record || !hasReviews(record) || record.rules?.holdsNew) return false
  return (
    ((await rest.find(api`/repositories/${record.key}/quarantine`, quarantineList, { limit: '1' }))?.total ?? 0) > 0
  )
}

function problemPage(title: string, problem: string): Content {
  return html`${pageHeading(title, [])}<p class="problem" role="alert">${problem}</p>`
}

/** A form that a new log-in at an identity provider has interrupted (confirmation.ts). Its fields came back in the query. */
function interruptedForm({ needsFreshLogin = [] }: AdminPage, request: HttpRequest): RefusedForm | undefined {
  const typed = new URLSearchParams(request.query)
  const [name, of] = [typed.get('do') ?? '', typed.get('of') ?? '']
  return needsFreshLogin.includes(name)
    ? { name, of, problem: 'You are logged in again: send the form now', typed }
    : undefined
}

/** The decoded path without a trailing slash, or undefined if the path is not valid. */
function pathOf(request: HttpRequest): string | undefined {
  try {
    return `/${parsePath(request.path).segments.join('/')}`
  } catch {
    return undefined
  }
}
