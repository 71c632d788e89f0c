/**
 * Variables and files that point an ecosystem's clients at a repository for the length of one command. They are derived from the clients'
 * descriptions (package-client.ts).
 */

/** A repository as a client on this machine reaches it. */
export interface ClientTarget {
  /** Without a trailing slash. */
  base: string
  key: string
  token: string | undefined
  /** A folder for files that the variables refer to. */
  folder: string
}

export interface ClientEnvironment {
  variables: Record<string, string>
  /** Contents of files to write into the folder, by name. */
  files?: Record<string, string>
}
