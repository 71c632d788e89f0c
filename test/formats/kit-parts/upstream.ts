/** What the tests of remote repositories need to know about the real upstreams of a format. Paths are relative to the upstream's URL. */
export interface UpstreamFacts {
  /** A document by which Cairn's check of an address recognises a real upstream. Required if the format has `upstream.probe`. */
  probe?: {
    /** The path that the check asks for, without a leading slash. */
    path: string
    content: string | Buffer
    /** No client can work without the document, so an address that lacks it is unusable. Default: a 404 proves nothing. */
    isRequired?: true
    /** Public upstreams answer 401 at first, too. Default: a 401 makes the address unusable. */
    challengesEverybody?: true
  }
  /**
   * The documents that Cairn reads before it asks an upstream for a package, by their paths with a leading slash. `url` is the upstream's, with
   * a trailing slash. An index of all packages must offer the sample packages `names`. Default: Cairn asks for a package at once.
   */
  entryDocuments?(url: string, names: readonly string[]): Record<string, string>
  /**
   * An upstream must never hear the name of a hosted or reserved package, and every GET route is asked for one. These are further paths in the
   * repository that name the sample package in another way: searches, other spellings, documents beside it.
   */
  indirectRequests?(name: string): string[]
  /** Matches the method and pattern of routes that ask for another package than the sample, although they contain its name. */
  otherPackages?: RegExp
  /** The entry in `reserved_names` that covers the sample package. Default: the package's name. */
  reservedName?(name: string): string
  /** How to play an upstream whose index a virtual repository merges. Required if the format has `upstream.indexSets`. Test: `index-sets/members`. */
  mergedIndex?: MergedIndex
}

/** Its paths have no leading slash. */
export interface MergedIndex {
  /** The document that clients read first. */
  index: string
  /** The path of the gzipped list that the document names. Default: it lists the packages itself. */
  listIn?(document: string): string
  /** The document is merged when a client asks for it, and does not exist without members. Default: the primary builds it as an index set. */
  isMergedOnRequest?: true
  /** Matches each package in the list, with its name as the first group. It needs the flag `g`. */
  namePattern: RegExp
  pathOf(name: string): string
  packageOf(name: string): Uint8Array
  /** The request that publishes a package, which is its body, so that `index` lists it. */
  upload: { method: string; path: string }
  /** The upstream's index and lists by their paths. `sum` is a SHA-256 in hex. */
  indexFiles(packages: { name: string; path: string; sum: string }[]): Record<string, string | Buffer>
}
