/** Shows whether an address leads to a registry of the ecosystem. */
export interface UpstreamProbe {
  entry?: {
    /** Documents that clients read before any package, relative to the upstream's URL. The first one that exists is judged. */
    paths: readonly string[]
    /** Matches within the first 256 KiB of such a document, read as Latin-1. */
    pattern: RegExp
    /** Whether an upstream with this address is useless without one of the documents. Default: no. */
    isRequired?(upstream: URL): boolean
    /** Asks by POST. */
    query?: { headers: Record<string, string>; body: string }
  }
  /** A small package that the ecosystem's public registry has. Its listing is read if there is no entry document. */
  sample?: string
  /** A package that the upstream itself names, for upstreams that lack the sample. Throws `upstream` or `invalid`. */
  findSample?(upstream: {
    base: string
    read(path: string, maxAgeSeconds: number): Promise<Uint8Array | undefined>
  }): Promise<string | undefined>
}
