/**
 * The download site behind a remote repository, as its settings describe it. Without settings, every path is a fixed file at the upstream.
 * With any of them, folders are the upstream's pages. The upstream is asked only at the listed addresses, and with the listed parameters.
 */
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type {
  ArrivedSiteFile,
  DownloadSite,
  SitePathKind,
  SiteReader,
  SiteRequest,
} from '../../../protocol/format/download-site.js'
import { isEarlierState, withoutState } from '../../../protocol/format/moving-paths.js'
import { membersOf, type Repository, type SingleRepository } from '../../../protocol/format/repository.js'
import { isFolder, queryOf, questionAt } from '../../../protocol/format/site-question.js'
import { pathBelow, urlBelow } from '../../../protocol/format/upstream-url.js'
import { matchesAny, matchesWithExceptions } from '../../../protocol/runtime/glob.js'
import { inspect } from './inspect.js'
import { type ChecksumSource, inFolder, type SitePreset } from './preset.js'
import { isPresetName, PRESETS } from './presets.js'
import { addressOf, listIn } from './settings.js'
import { parseState } from './state.js'

/** A folder at an upstream, and the beginning of the paths that lead there. */
interface MirroredFolder {
  url: URL
  prefix: string
  offers: RegExp | undefined
}

const USUAL_CHECKSUMS = inFolder('*.sha256', '*.sha512', 'SHA256SUMS', 'SHASUMS256.txt', 'checksums.txt')
const USUAL_COMPANIONS = ['.sha256', '.sha512', '.sha1', '.md5', '.asc', '.sig']
const NOT_HTML = /\.(?!html?$|php$)[a-z][a-z\d]{0,7}$/i

const known = new WeakMap<RepositoryRecord, Site>()

export function siteFor(record: RepositoryRecord): Site {
  const site = known.get(record) ?? new Site(record)
  known.set(record, site)
  return site
}

/** The remote repositories that a client reads through this one, in order. */
export function mirrorsIn(repository: Repository): { member: SingleRepository; site: Site }[] {
  return membersOf(repository).flatMap((member) =>
    member.record.type === 'remote' ? { member, site: siteFor(member.record) } : [],
  )
}

export class Site implements DownloadSite {
  readonly preset: SitePreset
  readonly presetName: string | undefined
  readonly probe: DownloadSite['probe']
  readonly addresses: readonly string[]
  readonly isDescribed: boolean
  readonly #folders: readonly MirroredFolder[]
  readonly #isByHost: boolean
  readonly #moving: readonly string[]
  readonly #pages: readonly string[]
  readonly #parameters: readonly string[]
  readonly #ignored: readonly string[]

  constructor({ upstream = '', settings }: RepositoryRecord) {
    const name = settings?.preset
    this.presetName = isPresetName(name) ? name : undefined
    this.preset = isPresetName(name) ? PRESETS[name] : {}
    this.#moving = listIn(settings, 'moving_paths')
    this.#pages = listIn(settings, 'page_paths')
    this.#parameters = [...(this.preset.parameters ?? []), ...listIn(settings, 'query_parameters')]
    this.#ignored = listIn(settings, 'ignored_parameters')
    const others = listIn(settings, 'upstream_hosts').flatMap((item) => addressOf(item) ?? [])
    this.#isByHost = others.length > 0 || this.preset.addresses !== undefined
    this.isDescribed = name !== undefined || this.#isByHost || this.#moving.length + this.#pages.length > 0
    const base = URL.canParse(upstream) ? new URL(upstream) : undefined
    if (base && !base.pathname.endsWith('/')) base.pathname += '/'
    const own = base ? [base, ...(this.preset.addresses?.(base) ?? [])] : []
    this.#folders = [...own, ...others].map((url) => ({
      url,
      prefix: this.#isByHost ? `${url.host}/${pathBelow(new URL('/', url), url)}` : '',
      offers: own.includes(url) ? this.preset.offers : undefined,
    }))
    this.addresses = this.#isByHost ? this.#folders.map(({ url }) => url.origin + url.pathname) : []
    this.probe = this.#isByHost ? undefined : this.preset.probe
  }

  kindOf(recorded: string): SitePathKind {
    if (!this.isDescribed) return 'fixed'
    const { path } = questionAt(recorded)
    if (isFolder(path)) return 'page'
    const lead = this.leadOf(path)
    return lead === undefined ? this.#ownKind(path) : this.#ownKind(lead) === 'moving' ? 'moving' : 'index'
  }

  askedPath(recorded: string): string {
    return questionAt(withoutState(recorded)).path
  }

  originalPath(meta: string): string | undefined {
    return parseState(meta).original
  }

  requestFor(recorded: string): SiteRequest | undefined {
    const { path, query } = questionAt(recorded)
    const isListed = query === queryOf(query, (name) => this.passesOn(name))
    const url = isListed && (this.isDescribed || !isFolder(path)) && !isEarlierState(path) && this.urlOf(path)
    if (!url) return undefined
    url.search = query
    const accept = this.preset.accept?.(this.atHost(path))
    return { url, headers: accept === undefined ? {} : { accept } }
  }

  inspect(file: ArrivedSiteFile, upstream: SiteReader): Promise<string> {
    return this.isDescribed ? inspect(this, file, upstream) : Promise.resolve('')
  }

  passesOn(parameter: string): boolean {
    return this.#parameters.includes(parameter)
  }

  ignores(parameter: string): boolean {
    return matchesAny(this.#ignored, parameter)
  }

  /** undefined: the path leads to none of the listed addresses. */
  urlOf(path: string): URL | undefined {
    // Some servers take `..;` for `..`, which would leave the mirrored folder.
    if (`/${path}`.includes('/..;')) return undefined
    const folder = this.#folders.find(
      ({ prefix, offers }) => path.startsWith(prefix) && (offers?.test(this.atHost(path)) ?? true),
    )
    return folder && urlBelow(folder.url, path.slice(folder.prefix.length))
  }

  /** The reverse of `urlOf`. */
  pathOf(url: URL): string | undefined {
    for (const folder of this.#folders) {
      const below = pathBelow(folder.url, url)
      if (below !== undefined && this.urlOf(folder.prefix + below)) return folder.prefix + below
    }
    return undefined
  }

  /** The path of a file that a project names at another server with the same layout, such as the original of a mirrored mirror. */
  pathByLayout(url: URL): string | undefined {
    const [folder] = this.#folders
    const [end] = this.preset.layout?.exec(`/${pathBelow(new URL('/', url), url) ?? ''}`) ?? []
    if (!folder || end === undefined) return undefined
    const first = end.slice(0, end.indexOf('/') + 1)
    return folder.prefix + (folder.url.pathname.endsWith(`/${first}`) ? end.slice(first.length) : end)
  }

  /** The path without its host, as presets know it. */
  atHost(path: string): string {
    return this.#isByHost ? path.slice(path.indexOf('/') + 1) : path
  }

  checksumsOf(path: string): readonly ChecksumSource[] {
    return (this.preset.checksums ?? USUAL_CHECKSUMS)(this.atHost(path))
  }

  /** The endings of the files that are recorded together with this one. What the administrator's patterns name has the usual ones. */
  companionsOf(path: string): readonly string[] {
    const kind = this.#ownKind(path)
    if (kind !== 'moving' && kind !== 'index') return []
    return (this.#namedKind(path) ? undefined : this.preset.companions) ?? USUAL_COMPANIONS
  }

  /** The moving file that a checksum or a signature belongs to. */
  leadOf(path: string): string | undefined {
    const dot = path.lastIndexOf('.')
    const [lead, ending] = [path.slice(0, dot), path.slice(dot)]
    return dot > 0 && USUAL_COMPANIONS.includes(ending) && this.companionsOf(lead).includes(ending) ? lead : undefined
  }

  #ownKind(path: string): SitePathKind {
    const atHost = this.atHost(path)
    return this.#namedKind(path) ?? this.preset.kinds?.find(([pattern]) => pattern.test(atHost))?.[1] ?? 'fixed'
  }

  #namedKind(path: string): SitePathKind | undefined {
    if (matchesWithExceptions(this.#pages, path)) return NOT_HTML.test(path) ? 'index' : 'page'
    return matchesWithExceptions(this.#moving, path) ? 'moving' : undefined
  }
}
