/** What the audit routes of several formats share. They report the advisories that the registry knows besides those of the upstreams. */

import type { Advisory } from '../../protocol/contract/records/advisory.js'
import type { RepositoryAudit } from '../../protocol/format/audit.js'
import type { Consult, WithholdingReason } from '../../protocol/format/consult.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { type HttpRequest, siteUrl } from '../../protocol/http/request.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

/** The severities that clients know, from the lowest. */
export const CLIENT_SEVERITIES = ['low', 'moderate', 'high', 'critical'] as const

/** Clients have no word for malware, and none for an advisory without a rating, which must not pass unseen. */
export function clientSeverity({ severity }: Advisory): (typeof CLIENT_SEVERITIES)[number] {
  return severity === 'malware' ? 'critical' : severity === 'unknown' ? 'moderate' : severity
}

/** An address that ends with the advisory's id, since some clients show nothing else of it. */
export function advisoryUrl({ id, url }: Advisory, request: HttpRequest): string {
  return url?.endsWith(`/${id}`) ? url : `${siteUrl(request)}/advisories/${encodeURIComponent(id)}`
}

/** Whether one of an upstream's entries is the same advisory, as its URL tells. */
export function isAmong({ id, aliases }: Advisory, entries: readonly unknown[]): boolean {
  const urls = entries.map((entry) => String((entry as { url?: unknown } | null)?.url).toLowerCase())
  return [id, ...aliases].some((one) => urls.some((url) => url.endsWith(`/${one.toLowerCase()}`)))
}

interface UpstreamAudit<T> {
  /** undefined: the upstream offers no audits. */
  report: T | undefined
  withheld: ReadonlyMap<string, WithholdingReason>
}

/** The answers to an audit. An archive covers all names, and an upstream only those that it was told. The registry's findings always count. */
export class AuditAnswers<T> {
  /** undefined: the registry knows no advisory about the format. */
  readonly audit: RepositoryAudit | undefined
  /** The reports of the upstreams that offer audits. */
  readonly reports: T[]
  readonly #key: string
  /** The names that were withheld from each upstream that has reported. */
  readonly #withheld: UpstreamAudit<T>['withheld'][]
  readonly #upstreams: readonly UpstreamAudit<T>[] | RegistryError

  private constructor(call: RouteCall<unknown>, upstreams: readonly UpstreamAudit<T>[] | RegistryError) {
    this.audit = call.audit({ allowsGap: true })
    const answers = upstreams instanceof RegistryError ? [] : upstreams
    this.reports = answers.map(({ report }) => report).filter((report) => report !== undefined)
    this.#withheld = answers.filter(({ report }) => report !== undefined).map(({ withheld }) => withheld)
    this.#key = call.repository.key
    this.#upstreams = upstreams
  }

  /** `consult` returns undefined for an upstream that offers no audits. */
  static async of<T>(
    call: RouteCall<unknown>,
    names: readonly string[],
    consult: Consult<T | undefined>,
  ): Promise<AuditAnswers<T>> {
    const asking = call.consult(names, async (ask, told, mayRead, withheld) => ({
      report: await consult(ask, told, mayRead, withheld),
      withheld,
    }))
    const upstreams = await asking.catch((error: unknown) => {
      if (error instanceof RegistryError) return error
      throw error
    })
    return new AuditAnswers(call, upstreams)
  }

  /** The error of `requireComplete`, for callers that may go on without a complete report. */
  whyIncomplete(names: readonly string[]): RegistryError | undefined {
    try {
      return void this.requireComplete(names)
    } catch (error) {
      if (error instanceof RegistryError) return error
      throw error
    }
  }

  /** For clients that show no warning. Throws unless each of the names is covered, or belongs to a local member. */
  requireComplete(names: readonly string[]): void {
    if (this.warning(false, names) !== undefined) throw this.#notAskedError(this.#uncovered(names))
  }

  /**
   * Returns the warning for a report on these names that may lack vulnerabilities; undefined: it is complete. Throws if such a report is
   * empty, unless it lacks only private names: clients also send the names that they install from other repositories.
   */
  warning(hasFindings: boolean, names: readonly string[]): string | undefined {
    const { audit } = this
    if (audit?.isComplete) return undefined
    if (this.reports.length > 0) {
      const uncovered = this.#uncovered(names)
      const mirrored = uncovered.filter((name) => this.#withheld.some((one) => one.get(name) === 'elsewhere'))
      if (mirrored.length > 0 && !hasFindings) throw this.#notAskedError(mirrored)
      return uncovered.length === 0
        ? undefined
        : `No upstream was asked about ${someOf(uncovered)}, so this audit is incomplete`
    }
    if (audit?.gap && hasFindings) return `${audit.gap.reason}, so this audit is incomplete`
    if (this.#upstreams instanceof RegistryError) throw this.#upstreams
    const key = this.#key
    const upstream = this.#upstreams.length === 0 ? `${key} has no upstream` : `the upstream of ${key} offers no audits`
    throw notAuditedError(audit, `, and ${upstream}`)
  }

  #uncovered(names: readonly string[]): string[] {
    return [...new Set(names)].filter((name) => this.#withheld.every((one) => one.has(name) && one.get(name) !== 'own'))
  }

  #notAskedError(names: readonly string[]): RegistryError {
    return notAuditedError(this.audit, `, and no upstream could be asked about ${someOf(names)}`)
  }
}

/** The result is fit for a header, whatever names the client has sent. */
export function someOf(names: readonly string[]): string {
  const shown = names.slice(0, 3).map((name) => name.slice(0, 214).replace(/[^ -~]/g, '?'))
  return shown.join(', ') + (names.length > shown.length ? ` and ${names.length - shown.length} more` : '')
}

/** The reply in place of an empty report, which clients would take for "no vulnerabilities". */
export function notAuditedError(audit: RepositoryAudit | undefined, more = ''): RegistryError {
  const reason = audit?.gap?.reason ?? 'This registry knows no advisories about these packages'
  return new RegistryError(audit?.isImpaired ? 'unavailable' : 'missing', `${reason}${more}: nothing was audited`, {
    code: 'audit_unavailable',
    // Clients audit during an installation, and some would wait for as long as Retry-After says.
    ...(audit?.isImpaired && { retryAfter: 0 }),
  })
}
