/** Prepares the call that a format's handler receives: the repository as its principal may see it, and the tools of calling.ts. */
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { RepositoryAudit } from '../../format/audit.js'
import type { IndexCache } from '../../http/index-cache.js'
import type { HttpRequest } from '../../http/request.js'
import { hasUrlSignature, type SignedUrls } from '../access/signed-urls.js'
import { AdvisoryAudit } from '../advisories/audit.js'
import { inBuildStep } from './callers.js'
import { type FindForClient, RepositoryCall } from './calling.js'
import type { CountFor } from './counting.js'
import type { HotReplies } from './hot.js'
import type { RegistryOptions } from './registry-options.js'
import type { RequestTarget } from './resolver.js'
import type { SharedCaches } from './shared-caches.js'
import { consultUpstreams } from './upstream-questions.js'
import type { RepositoryAddress } from './url-forms.js'
import type { RepositoryViews } from './views.js'

/** A request whose repository, route and caller are known. The gate has not decided about it yet. */
export interface RoutedRequest {
  request: HttpRequest
  address: RepositoryAddress
  target: RequestTarget
  principal: Principal
  /** Sees the steps of each commit that the handler attempts. */
  onCommit?: RepositoryCall['onCommit']
}

export interface RouteCallParts {
  views: RepositoryViews
  signedUrls: SignedUrls | undefined
  indexes: IndexCache
  sharedCaches: SharedCaches
  hot: HotReplies
  countFor: CountFor
  /** undefined until the catalogue is open. */
  search: () => FindForClient | undefined
}

export class RouteCalls {
  readonly #options: RegistryOptions
  readonly #parts: RouteCallParts

  constructor(options: RegistryOptions, parts: RouteCallParts) {
    this.#options = options
    this.#parts = parts
  }

  /** `isWriter`: the handler also sees the versions that are quarantined. */
  open({ request, address, target, principal }: RoutedRequest, isWriter = seesAsWriter(target)): RepositoryCall {
    const { record, params, format, route, through } = target
    const { views, signedUrls, indexes, sharedCaches, hot, countFor } = this.#parts
    const { access, accounts, metadata, holders, gateway, indexed, answersGuesses = false } = this.#options
    // Plain files have no lists of versions.
    const denied = format.isPlain ? [] : access.deniedPaths(principal, 'read', record)
    const whole = isWriter
      ? views.writable(record, principal)
      : through
        ? views.member(through, record, principal)
        : views.repository(record, principal, denied)
    const uses = route?.usesMember
    const repository = (uses && whole.virtual?.narrowed((member) => uses(member, params))) ?? whole
    return new RepositoryCall(
      { params, request, repository, principal: isWriter ? inBuildStep(principal, request) : principal, format },
      {
        access,
        accounts: () => accounts(request.remote),
        signedUrls,
        indexes,
        era: indexes.era(this.#options.isBuiltIn?.(format.name) === true),
        isPublic: sharedCaches.mayKeep(record),
        isToBeRepeated: !answersGuesses && hot.wants(request) && !hasUrlSignature(request),
        isGuess: answersGuesses,
        count: countFor(principal, request),
        repository: (other) => views.repository(other, principal),
        address,
        through,
        metadata,
        action: route?.action ?? 'read',
        holders,
        indexed,
        search: this.#parts.search(),
        audit: () => this.#audit(record, principal),
        canConsult: this.#options.primary?.reachable ?? true,
        consult: (names, consult) =>
          consultUpstreams(
            {
              gateway,
              members: views.members(record),
              readableIn: (member) => views.readableNames(record, member, principal),
              merges: (name) => views.merges(record, name),
              mergesUpstreams: record.mergesUpstreams === true,
              locals: metadata.repositories().filter((one) => one.format === format.name && one.type === 'local'),
              signal: request.signal,
            },
            names,
            consult,
          ),
      },
    )
  }

  #audit(record: RepositoryRecord, principal: Principal): RepositoryAudit | undefined {
    const [{ advisories: known, metadata }, { views }] = [this.#options, this.#parts]
    const members = views.members(record).map((member) => member.record)
    const mayRead = (member: RepositoryRecord, name: string) =>
      views.readableNames(record, member, principal)?.(name) === true
    return known && AdvisoryAudit.of(record, { known, metadata, members, mayRead })
  }
}

function seesAsWriter({ route }: RequestTarget): boolean {
  return route?.writes === true && route.action !== 'read' && !route.seesAsReader
}
