/** What the audit routes of several formats share. They report the advisories that the registry knows besides those of the upstreams. */
import type { Advisory } from '../../protocol/advisories/advisory.js'
import type { RepositoryAudit } from '../../protocol/advisories/audit.js'
import { RegistryError } from '../../protocol/errors.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { type HttpRequest, siteUrl } from '../../protocol/http/request.js'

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

/** Who has answered an audit. The registry's findings count in any case, but an empty report needs an upstream or an archive. */
export class AuditAnswers<T> {
  /** undefined: the registry knows no advisory about the format. */
  readonly audit: RepositoryAudit | undefined
  /** The reports of the upstreams that offer audits. */
  readonly reports: T[]
  readonly #key: string
  readonly #upstreams: readonly (T | undefined)[] | RegistryError

  private constructor(call: RouteCall<unknown>, upstreams: readonly (T | undefined)[] | RegistryError) {
    this.audit = call.audit({ allowsGap: true })
    this.reports = upstreams instanceof RegistryError ? [] : upstreams.filter((one) => one !== undefined)
    this.#key = call.repository.key
    this.#upstreams = upstreams
  }

  /** `asking`: has undefined for each upstream that offers no audits. */
  static async of<T>(call: RouteCall<unknown>, asking: Promise<(T | undefined)[]>): Promise<AuditAnswers<T>> {
    const upstreams = await asking.catch((error: unknown) => {
      if (error instanceof RegistryError) return error
      throw error
    })
    return new AuditAnswers(call, upstreams)
  }

  /** Returns the warning for a report that may lack vulnerabilities; undefined: it is complete. Throws if such a report is empty. */
  warning(hasFindings: boolean): string | undefined {
    const { audit } = this
    if (this.reports.length > 0 || audit?.isComplete) return undefined
    if (audit?.gap && hasFindings) return `${audit.gap.reason}, so this audit is incomplete`
    if (this.#upstreams instanceof RegistryError) throw this.#upstreams
    const key = this.#key
    const upstream = this.#upstreams.length === 0 ? `${key} has no upstream` : `the upstream of ${key} offers no audits`
    throw notAuditedError(audit, `, and ${upstream}`)
  }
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
