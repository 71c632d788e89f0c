/** What the audit routes of several formats share. They report the advisories that the registry knows besides those of the upstreams. */
import type { Advisory } from '../../protocol/advisories/advisory.js'
import type { RepositoryAudit } from '../../protocol/advisories/audit.js'
import { RegistryError } from '../../protocol/errors.js'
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

/** The answers of the upstreams. If they cannot be asked, the audit fails unless the registry has an archive of the ecosystem. */
export async function ofUpstreams<T>(audit: RepositoryAudit | undefined, asking: Promise<T[]>): Promise<T[]> {
  try {
    return await asking
  } catch (error) {
    if (audit?.isComplete && error instanceof RegistryError) return []
    throw error
  }
}
