/** The header that all pages about a package share: its icon and name, the menu of its versions, its description and its tabs. */
import { versionList, versionShape } from '../../../protocol/rest/shapes/packages.js'
import { artifactDetailShape } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Content, type Html, html } from '../../html.js'
import { api, apiBelow } from '../../rest.js'
import { ago } from '../../table.js'
import { address } from '../address.js'
import type { PageContext, PageView } from '../page.js'
import { tellMeWhen } from '../people/notification-link.js'
import { ignoreRefusal } from './refusal.js'
import { clipped, isImage, marked, nameOf, type PackageVersion, type VersionPage, type VersionRow } from './version.js'

export type PackageTab =
  'overview' | 'versions' | 'history' | 'contents' | 'dependencies' | 'files' | 'compare' | 'access'

export interface OpenPackage {
  /** The version that was asked for, or else the one that people mean by default. */
  version: PackageVersion
  /** The version in the address of the page, if it can be shown. Without one, the tabs stay at the default version. */
  asked: string | undefined
  /** The requested version that cannot be shown, and the reason. */
  failed: { version: string; error: RegistryError } | undefined
  /** The upstream's newest version, if the page shows an older one because that is in use here. */
  newerUnused: string | undefined
  /** For an image of several platforms: the image for one of them, which has the layers and the labels. */
  part: PackageVersion | undefined
  newest: VersionPage
  /** The page is about something that versions share, such as a layer. */
  isOfNoVersion?: boolean
}

const IN_MENU = '12'
/** The files of a version that a page knows. The tab Files continues with the others. */
const FILES = '500'

/**
 * Returns the refusal for a package that is missing or forbidden. A repository that cannot be seen has no page about its packages.
 * `prefersStored`: a public package opens at its newest version that was downloaded here. `filesAfter`: where its files begin.
 */
export async function openPackage(
  { rest, params, query, hasAccounts, shell }: PageContext,
  name: string,
  asked?: string,
  { prefersStored = false, filesAfter }: { prefersStored?: boolean; filesAfter?: string | undefined } = {},
): Promise<OpenPackage | RegistryError> {
  const key = params.repository ?? ''
  const read = (version?: string) =>
    rest
      .get(api`/repositories/${key}/version`, versionShape, {
        package: name,
        version,
        files_limit: FILES,
        files_after: filesAfter,
        shell,
      })
      .catch(refusalOf)
  const wanted = await read(asked)
  const failed = wanted instanceof RegistryError && asked ? { version: asked, error: wanted } : undefined
  const usual = failed ? await read() : wanted
  if (usual instanceof RegistryError) return failed?.error ?? usual
  const isUnused = usual.published_by === 'upstream' && !usual.files.some(({ held }) => held)
  const stored = { package: name, stored: 'true', limit: IN_MENU }
  const inUse =
    prefersStored && hasAccounts && asked === undefined && isUnused
      ? await rest.find(api`/repositories/${key}/package/versions`, versionList, stored)
      : undefined
  const chosen = inUse?.items.find(({ refusal }) => refusal === null)
  const other = chosen && chosen.id !== usual.id ? await read(chosen.id) : usual
  const version = other instanceof RegistryError ? usual : other
  const platforms = version.parts.filter(({ platforms: own }) => own.length > 0)
  const platform = platforms.find(({ platforms: [own] }) => own === query.get('platform')) ?? platforms[0]
  const part = platform && (await read(platform.id))
  const filter = { package: name, limit: IN_MENU, tagged: isImage(version) ? 'true' : undefined }
  const newest = await rest.find(api`/repositories/${key}/package/versions`, versionList, filter)
  return {
    version,
    asked: failed ? undefined : asked,
    failed,
    newerUnused: version === usual ? undefined : usual.version,
    part: part instanceof RegistryError ? undefined : part,
    newest: newest ?? { items: [], next: null },
  }
}

function refusalOf(error: unknown): RegistryError {
  if (error instanceof RegistryError && (error.kind === 'forbidden' || error.code === 'package_missing')) return error
  throw error
}

/** The page with the head of the package. Its title says what it is about. */
export function packageView(context: PageContext, open: OpenPackage, tab: PackageTab, content: Content): PageView {
  const { version, part } = open
  const { repository, facts } = version
  const title = facts.name ?? version.package
  const description = facts.description ?? part?.facts.description
  const head = html`<nav class="trail" aria-label="Breadcrumbs"><ol><li><a href="/browse">Repositories</a></li><li><a href="${address.repository(repository)}">${repository}</a></li></ol></nav>
<div class="package-head">${context.signOf(version.format)}<div><div class="package-name"><h1>${title}</h1>${version.version !== '' && versionMenu(context, open, tab)}${tellMeWhen(context, { repository, package: version.package })}</div>
${description ? html`<p class="lead">${clipped(description)}</p>` : undefined}</div></div>
${packageTabs(context, open, tab)}`
  return { title, head, content }
}

/** Returns the page with the package's header, or without it if the package cannot be shown. */
export async function withinPackage(
  context: PageContext,
  { name, version, tab }: { name: string; version?: string | undefined; tab: PackageTab },
  view: PageView,
): Promise<PageView> {
  const open = await openPackage(context, name, version).catch(ignoreRefusal)
  if (!open || open instanceof RegistryError) return view
  return { ...packageView(context, open, tab, view.content), title: view.title }
}

/** Places a page about a version's file under the tab Files. `above`: the breadcrumbs within the file. */
export async function withinPackageOf(
  context: PageContext,
  path: string,
  view: PageView,
  { tab = 'files', above = [] }: { tab?: PackageTab; above?: PageView['trail'] } = {},
): Promise<PageView> {
  const key = context.params.repository ?? ''
  const file = await context.rest
    .find(apiBelow`/repositories/${key}/artifacts/${path}`, artifactDetailShape)
    .catch(ignoreRefusal)
  if (!file || file.version === '') return view
  // The layers of all images with one name are recorded as a package of their own.
  const name = file.package.replace(/\/_blobs$/, '')
  const open = await openPackage(context, name, name === file.package ? file.version : undefined).catch(ignoreRefusal)
  if (!open || open instanceof RegistryError || open.failed) return view
  const crumbs = above.map((one) => html`<li><a href="${one.path}">${one.text}</a></li>`)
  const content = html`${crumbs.length > 0 && html`<nav class="trail" aria-label="Within the file"><ol>${crumbs}</ol></nav>`}<h2>${view.title}</h2>${view.content}`
  const shown = name === file.package ? open : { ...open, isOfNoVersion: true }
  return { ...packageView(context, shown, tab, content), title: view.title }
}

function versionMenu({ nowMs }: PageContext, open: OpenPackage, tab: PackageTab): Html {
  const { version, failed, newest } = open
  const { repository, package: name } = version
  const refused = failed && newest.items.find((one) => [one.version, one.id].includes(failed.version))
  const shown = open.isOfNoVersion ? undefined : failed ? refused : version
  const kept = tab === 'contents' || tab === 'dependencies' || tab === 'files' ? tab : undefined
  const items = newest.items.map(
    (one) =>
      html`<li><a href="${pageOf(version, one, kept)}"${one.id === shown?.id && html` aria-current="true"`}><span>${marked(one, nameOf(one))}</span> <small>${ago(one.published_at, nowMs)}</small></a></li>`,
  )
  const all = isImage(version) ? 'All tags' : 'All versions'
  return html`<details class="version-menu"><summary><span class="hidden">Version </span>${shown ? marked(shown, nameOf(shown)) : all}</summary><ul>${items}<li><a href="${address.package(repository, name, undefined, 'versions')}">${all}</a></li></ul></details>`
}

/** A refused version has no page of its own, so its link leads to the reason. */
export function pageOf({ repository, package: name }: PackageVersion, row: VersionRow, tab?: string): string {
  return row.refusal ? address.why(repository, name, row.version) : address.package(repository, name, row.version, tab)
}

function packageTabs({ hasAccounts }: PageContext, { version, asked }: OpenPackage, current: PackageTab): Html {
  const { repository, package: name } = version
  const own = (tab?: string) => address.package(repository, name, asked, tab)
  const hasVersions = version.version !== ''
  const all: Record<PackageTab, false | { text: string; path: string }> = {
    overview: { text: 'Overview', path: own() },
    versions: { text: isImage(version) ? 'Tags' : 'Versions', path: own('versions') },
    history: { text: 'History', path: own('history') },
    contents: hasVersions && hasAccounts && { text: 'Contents', path: own('contents') },
    dependencies: hasVersions && !isImage(version) && { text: 'Dependencies', path: own('dependencies') },
    files: { text: 'Files', path: own('files') },
    compare: hasVersions && { text: 'Compare', path: address.compare(repository, name, asked) },
    access: { text: 'Access', path: address.why(repository, name, asked) },
  }
  const links = Object.entries(all).map(
    ([tab, link]) =>
      link && html`<a href="${link.path}"${tab === current && html` aria-current="page"`}>${link.text}</a>`,
  )
  return html`<nav class="tabs" aria-label="${name}">${links}</nav>`
}
