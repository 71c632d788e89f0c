/**
 * What a client asks a download site, and the path under which the answer is recorded. A file keeps its path. The page of a folder is
 * `FOLDER/?`, and the answer to a query lies below what was asked, as `PATH/?QUERY`. Rights on a path therefore cover them, too.
 */

export interface SiteQuestion {
  /** A folder is '', or ends with a slash. */
  path: string
  /** Encoded, without its question mark. '': there is none. */
  query: string
}

export function isFolder(path: string): boolean {
  return path === '' || path.endsWith('/')
}

export function recordedPath({ path, query }: SiteQuestion): string {
  const file = isFolder(path) ? `${path}?` : path
  return query === '' ? file : `${file}/?${query}`
}

export function questionAt(recorded: string): SiteQuestion {
  if (!recorded.includes('?')) return { path: recorded, query: '' }
  const slash = recorded.lastIndexOf('/')
  const hasQuery = slash > 0 && recorded[slash + 1] === '?' && recorded.length > slash + 2
  const file = hasQuery ? recorded.slice(0, slash) : recorded
  const path = file === '?' || file.endsWith('/?') ? file.slice(0, -1) : file
  return { path, query: hasQuery ? recorded.slice(slash + 2) : '' }
}

/** The file that a recorded path asks for with a query, if it has one. */
export function fileOfQuery(recorded: string): string[] {
  const { path, query } = questionAt(recorded)
  return query === '' || isFolder(path) ? [] : [path]
}

/**
 * One spelling for all orders and encodings of the same parameters, so that they share a record. A parameter without an equals sign gets
 * none, because servers may tell it from one with an empty value.
 */
export function queryOf(sent: string, keeps = (_name: string) => true): string {
  const parameters = sent.split('&').flatMap((text) =>
    [...new URLSearchParams(`&${text}`)].map(([name, value]) => {
      const spelled = new URLSearchParams([[name, value]]).toString()
      return { name, spelled: text.includes('=') ? spelled : spelled.slice(0, -1) }
    }),
  )
  return parameters
    .filter(({ name }) => keeps(name))
    .sort((a, b) => (a.name < b.name ? -1 : Number(a.name > b.name)))
    .map(({ spelled }) => spelled)
    .join('&')
}
