/**
 * The addresses of the manual, which every primary and node serves (admin/docs/), and the page that explains each refusal. A page is named
 * like its file in admin/manual/, without `.md`, and may be followed by `#heading`.
 */
import type { RegistryError } from './errors.js'

export const MANUAL_PATH = '/docs'

export function isManualPath(path: string): boolean {
  return path === MANUAL_PATH || path.startsWith(`${MANUAL_PATH}/`)
}

/** The path of a page, or of the contents. */
export function manualPath(page?: string): string {
  return page === undefined ? MANUAL_PATH : `${MANUAL_PATH}/${page}`
}

/** Explains a publish that is refused for its signature. Its code is the one that all validators share. */
export const SIGNATURES_PAGE = 'protection/signatures'

/** The codes of the errors that each page explains. An error is listed if its sentence alone does not tell a user what to do. */
export const REFUSAL_PAGES: Readonly<Record<string, readonly string[]>> = {
  'protection/overview': ['refused', 'withdrawn'],
  'protection/rules': ['blocked', 'reserved'],
  'protection/minimum-age': ['cooldown'],
  'protection/quarantine': ['held', 'rejected'],
  'protection/advisories': ['malware', 'vulnerable'],
  [SIGNATURES_PAGE]: ['signature_invalid'],
  'repositories/repositories': ['version_taken', 'path_taken', 'revision_taken', 'tag_immutable'],
  'repositories/quotas': ['quota_exceeded'],
  'repositories/promotion': ['release_conflict', 'stage_skipped'],
  'repositories/stages': ['conditions_unmet', 'stage_sealed'],
  'repositories/snapshots': ['snapshot_read_only'],
  'moving-in/pipelines': ['not_offered', 'search_too_wide'],
  'people/rights': ['forbidden'],
  'people/paths': ['access'],
  'people/tokens': ['scope_exceeded'],
  'nodes/add-a-node': ['node_removed'],
  'nodes/limited-nodes': ['members_not_held'],
  'nodes/leases': ['leased', 'no_leases', 'repository_leased', 'too_few_copies', 'copies_waiting'],
  'nodes/without-the-primary': ['cut_off', 'stale'],
  'nodes/catching-up': ['outdated'],
}

/** The URL of the page that explains an error, at the server with the URL `site`. */
export function manualUrlFor({ code, manualPage }: RegistryError, site: string): string | undefined {
  const page = manualPage ?? Object.entries(REFUSAL_PAGES).find(([, codes]) => codes.includes(code))?.[0]
  return page && site + manualPath(page)
}
