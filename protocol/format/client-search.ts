/** What the search of a package client, such as `npm search`, asks. The catalogue answers it, in the order of the console's search. */

export interface ClientSearch {
  /** Each must occur in the name, a keyword, the description or one of the labels in `labelled`. */
  words: readonly string[]
  /** Names of labels (`VersionFacts.labels`) in which words are looked for, too. */
  labelled?: readonly string[]
  /** Further conditions. The texts of the entry are in lowercase, with hyphens for underscores. */
  accepts?: (entry: SearchedTexts) => boolean
  /** Texts that entries must contain to fulfil the conditions. Others are skipped quickly. */
  texts?: readonly string[]
  /** Also finds what remote repositories have recorded. Default: only packages that are published here. */
  withRemote?: boolean
}

/** The texts of a package that searches compare. */
export interface SearchedTexts {
  name: string
  licence: string
  keywords: readonly string[]
  /** `name=value`, of all versions. */
  properties: readonly string[]
  description: string
  /** `name=value`, for the searches of package clients. */
  labels: readonly string[]
}

export interface ClientMatch {
  name: string
  /** Lower is better. */
  rank: number
}

export interface ClientMatches {
  /** The best matches first. There are at most `MAX_MATCHES`. */
  found: readonly ClientMatch[]
  total: number
}

export const MAX_MATCHES = 10_000
