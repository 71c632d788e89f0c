/** Addresses of the pages below `/browse/`. */

function encoded(path: string): string {
  return path.split('/').map(encodeURIComponent).join('/')
}

function query(fields: Record<string, string | undefined>): string {
  const given = Object.entries(fields).flatMap(([name, value]): [string, string][] => (value ? [[name, value]] : []))
  return given.length === 0 ? '' : `?${new URLSearchParams(given)}`
}

/** A file, or an entry of an archive. */
export interface FilePlace {
  path: string
  entry?: string
}

export const address = {
  repository: (key: string) => `/browse/${encodeURIComponent(key)}`,
  package: (key: string, name: string, version?: string, tab?: string) =>
    `/browse/${encodeURIComponent(key)}/package/${encoded(name)}${query({ version, tab })}`,
  why: (key: string, name: string, version?: string) =>
    `/browse/${encodeURIComponent(key)}/why/${encoded(name)}${query({ version })}`,
  /** `path`: a file, a folder with a trailing slash, or '' for the whole repository. */
  files: (key: string, path = '') => `/browse/${encodeURIComponent(key)}/files${path && '/'}${encoded(path)}`,
  download: (key: string, path: string) => `/browse/${encodeURIComponent(key)}/download/${encoded(path)}`,
  copies: (key: string, path: string) => `/browse/${encodeURIComponent(key)}/copies/${encoded(path)}`,
  contents: (key: string, path: string, entry = '') =>
    `/browse/${encodeURIComponent(key)}/contents/${encoded(path)}${query({ entry })}`,
  compare: (key: string, name: string, to?: string, from?: string) =>
    `/browse/${encodeURIComponent(key)}/compare/${encoded(name)}${query({ from, to })}`,
  /** A quarantined or rejected version, for reviewers. */
  review: (key: string, version: { package: string; version: string }, more: Record<string, string | undefined> = {}) =>
    `/browse/${encodeURIComponent(key)}/quarantine${query({ package: version.package, version: version.version, ...more })}`,
  /** The lines that differ between two texts. */
  changes: (key: string, recent: FilePlace, old: FilePlace) =>
    `/browse/${encodeURIComponent(key)}/changes/${encoded(recent.path)}${query({ entry: recent.entry, old: old.path, old_entry: old.entry })}`,
}
