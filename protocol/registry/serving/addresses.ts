/**
 * Finds the repository that a request is addressed to. The first of these that applies decides:
 *
 *     1. the registry that the client takes Cairn to be a mirror of
 *     2. a host that belongs to a repository, except for /repository/… and the formats' own root routes
 *     3. a name in the path (url-forms.ts): a key, or else a former name or the time of a snapshot
 *     4. the repository that has the root of every host
 *
 * Only the configuration is consulted, so a node that is cut off decides alike, and a name from a client never leads to a connection.
 * Whether the client may see the repository is left to the gate.
 */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Format } from '../../format/format.js'
import { aliasedFormatName } from '../../format/own-name.js'
import type { RootRoute } from '../../format/root-route.js'
import { type HttpRequest, withRequestView } from '../../http/request.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { EVERY_HOST, type OtherNames, otherNamesOf, ownersOf, snapshotNamed } from './other-names.js'
import { leadsTo } from './resolver.js'
import { type AddressForms, addressOf, firstSegment, type RepositoryAddress, singleSlashed } from './url-forms.js'

type Configuration = Pick<Metadata, 'configured' | 'repository' | 'repositories'>

export class Addresses {
  readonly #metadata: Configuration
  readonly #formats: ReadonlyMap<string, Format>
  /** The formats that own a top-level segment, by that segment. */
  readonly #roots: ReadonlyMap<string, Format>
  readonly #forms: AddressForms
  readonly #rootRoute: (request: HttpRequest) => RootRoute | undefined
  /** The hosts of this machine's public URLs, as container runtimes name a registry. */
  readonly #ownHosts: ReadonlySet<string>
  #indexed: { configured: number; names: OtherNames | undefined } | undefined

  constructor(
    metadata: Configuration,
    formats: readonly Format[],
    rootRoute: (request: HttpRequest) => RootRoute | undefined,
    publicUrls: readonly string[] = [],
  ) {
    this.#ownHosts = new Set(publicUrls.filter((url) => URL.canParse(url)).map((url) => new URL(url).host))
    this.#metadata = metadata
    this.#rootRoute = rootRoute
    this.#formats = new Map(formats.map((format) => [format.name, format]))
    this.#roots = new Map(formats.flatMap((format) => (format.root === undefined ? [] : [[format.root, format]])))
    this.#forms = {
      isFormat: (name) => this.#formats.has(name) || metadata.repositories().some(({ format }) => format === name),
      aliased: (name) => aliasedFormatName(formats, name),
      isKey: (name) => metadata.repository(name) !== undefined,
      rootOf: (segment) => this.#roots.get(segment)?.name,
    }
  }

  /**
   * The request without surplus slashes. A host that belongs to a repository becomes its origin, so that links lead back to that host, and
   * a machine that the request is forwarded to finds the same repository.
   */
  normalized(request: HttpRequest): HttpRequest {
    const path = singleSlashed(request.path, (path) => {
      const found = this.of(withRequestView(request, { path }))
      return found instanceof RegistryError ? undefined : found
    })
    const names = this.#names()
    const host = names && request.host?.toLowerCase()
    if (!names || !host || !ownersOf(names, host) || host === hostOf(request))
      return path === request.path ? request : withRequestView(request, { path })
    return withRequestView(request, { path, origin: request.origin.replace(/\/\/.*/, `//${host}`), prefix: '' })
  }

  /** Whether any repository has the root of a host. */
  get hasHosts(): boolean {
    return (this.#names()?.hosts.size ?? 0) > 0
  }

  /** The address in a path that names a repository by its key. */
  inPath(path: string): RepositoryAddress | undefined {
    return addressOf(path, this.#forms)
  }

  /** undefined: the request is for no repository. An error: it is for a registry that no repository mirrors. */
  of(request: HttpRequest): RepositoryAddress | RegistryError | undefined {
    const { path } = request
    const written = this.inPath(path)
    const names = this.#names()
    if (!names) return written
    const named = written && this.#byName(written, names)
    if (path.startsWith('/repository/') && isPossibleKey(written)) return named ?? written
    const root = this.#roots.get(firstSegment(path))
    const mirrored = written && root && this.#byRegistry(request, root, named, names)
    if (mirrored) return mirrored
    const route = this.#rootRoute(request)
    const owner = this.#owner(ownersOf(names, hostOf(request)), root)
    if (owner && (!route || route.spansRepositories)) return atRootOfHost(owner, path)
    const everywhere = route?.spansRepositories && !root && this.#owner(names.hosts.get(EVERY_HOST), root)
    if (everywhere && this.#mayAnswer(everywhere, route)) return atRootOfHost(everywhere, path)
    if (route || named) return named
    // A missing repository is refused like a hidden one, except below a format's root, where every first segment looks like a key,
    // and below a name that is also that of a package or folder, such as /alpine/v3.22/….
    const isNamed = isPossibleKey(written) && !written?.isAtRoot && !this.#formats.get(firstSegment(path))?.yieldsName
    const fallback = isNamed ? undefined : this.#owner(names.hosts.get(EVERY_HOST), root)
    return fallback && (!root || this.#isBelow(fallback, root)) ? atRootOfHost(fallback, path) : written
  }

  #names(): OtherNames | undefined {
    const { configured } = this.#metadata
    if (this.#indexed?.configured !== configured)
      this.#indexed = { configured, names: otherNamesOf(this.#metadata.repositories()) }
    return this.#indexed.names
  }

  /** undefined: no repository of a fitting format has the name. */
  #byName(written: RepositoryAddress, others: OtherNames): RepositoryAddress | undefined {
    const { key } = written
    const candidates = [this.#metadata.repository(key) ?? snapshotNamed(others, key), ...(others.names.get(key) ?? [])]
    const fitting = candidates.filter((record) => {
      const format = record && this.#formats.get(record.format)
      return format && leadsTo(written, format)
    })
    const record = fitting.find((one) => one?.format === written.format) ?? fitting[0]
    if (!record) return undefined
    return { ...written, key: record.key, root: written.isAtRoot ? `/repository/${record.key}` : written.root }
  }

  /**
   * Another registry's `library/base` must not be answered by a repository here that happens to be called `library`. The path decides only
   * where the client means Cairn itself, or was configured with the path of a mirror.
   */
  #byRegistry(
    request: HttpRequest,
    root: Format,
    named: RepositoryAddress | undefined,
    names: OtherNames,
  ): RepositoryAddress | RegistryError | undefined {
    const registry = names.registries.size > 0 ? root.mirroredRegistry?.(request) : undefined
    if (registry === undefined) return undefined
    const mirror = names.registries.get(registry)?.[0] ?? this.#owner(ownersOf(names, registry), root)
    if (mirror) return mirror.key === named?.key && mirror.mirrorOf ? named : atRootOfHost(mirror, request.path)
    const record = named && this.#metadata.repository(named.key)
    const isOwn = registry === hostOf(request) || this.#ownHosts.has(registry)
    if (isOwn || (record?.public && record.type !== 'local')) return undefined
    return new RegistryError('missing', `No repository here is a mirror of ${registry.slice(0, 260)}`)
  }

  /** A host can have two owners: one whose format lives below a top-level segment, and one for all other paths. */
  #owner(owners: readonly RepositoryRecord[] = [], root: Format | undefined): RepositoryRecord | undefined {
    const below = owners.find(({ format }) => format === root?.name)
    return below ?? owners.find(({ format }) => this.#formats.get(format)?.root === undefined)
  }

  /** A repository of plain files may have a document at any path, such as a discovery document that somebody has uploaded. */
  #mayAnswer({ format }: RepositoryRecord, route: RootRoute): boolean {
    const { isPlain = false, rootRoutes = [] } = this.#formats.get(format) ?? {}
    return isPlain || rootRoutes.includes(route)
  }

  #isBelow({ format }: RepositoryRecord, root: Format): boolean {
    return format === root.name || this.#formats.get(format)?.sharesRootOf === root.name
  }
}

/** `/npm/-/npm-1.0.0.tgz` has the form of an address, but is a file at the root of a host. */
function isPossibleKey(address: RepositoryAddress | undefined): boolean {
  return /^[a-z0-9]/i.test(address?.key ?? '')
}

function hostOf({ origin }: HttpRequest): string {
  return origin.slice(origin.indexOf('//') + 2)
}

function atRootOfHost({ key, format }: RepositoryRecord, path: string): RepositoryAddress {
  return { key, name: undefined, root: '', format, rest: path }
}
