/** Publishes whose results the shared tests check in every format. Each case gets a new local repository. */
import type { KitRequest } from './request.js'

export interface PublishingCases {
  /** A version whose publisher has filled in what the format can say about it. Test: `formats/facts`. */
  facts(): FactsCase
  /** Many jobs that publish parts of one package at the same moment. Test: `simultaneous`. */
  crowd: Crowd
  /** A version that is removed and published again. Test: `returns`. */
  returning(): Returning
  /**
   * A package that contains the file `bundle.tar` with this content, in any folder. The content is plain text, and Cairn must find the malware
   * in it. Test: `advisories/bundles`.
   */
  bundling(content: string): BundlingCase
  /** Files that arrive without the client, as in the console. Required if the format has `bareFiles`. Test: `formats/bare-files`. */
  bareFiles?(): BareFileCases
}

export interface FactsCase {
  /** These requests publish one version of one package. */
  publish: KitRequest[]
  package: string
  /** Absent if Cairn chooses it. */
  version?: string
  /** The expected fields of `facts` in REST's description of the version. Other fields are not compared, but each given one is compared whole: `links` has null for the absent ones. */
  facts: Record<string, unknown>
}

/** Returns the unpacked body at a path of the repository. Throws unless the status is 200. */
export type ReadText = (path: string) => Promise<string>

export interface Crowd {
  /** The requests, one after another, by which job number `i` publishes its part of the package: a version, or a file of one. */
  publish(name: string, i: number): KitRequest[]
  /** The index with all parts of the package. */
  list(name: string, read: ReadText): Promise<string>
  /** Matches once for each part, so it needs the flag `g`. */
  listed(name: string): RegExp
  /** The list is part of an index set, which only the primary builds. Required if the format has `indexSets`. */
  isBuilt?: true
  /** The path of what a new repository has built, if the list begins to exist with its first package. */
  builtFirst?: string
  /** Paths of further indexes and searches that name the package. */
  others?(name: string): string[]
  /** Removes the part of job 0 from the index set. Required if the format has `indexSets`. */
  remove?(name: string): KitRequest
}

/** Sends a request and returns the body of the reply. Throws for a status of 400 or above. */
export type Ask = (request: KitRequest) => Promise<string>

export interface Returning {
  /** The requests that publish the version, with its own bytes or with others. The first one must get 409 for other bytes. */
  publish(bytes: Buffer): KitRequest[]
  own: Buffer
  /** Other bytes for the same version; undefined when the version is named after its bytes. */
  other?: Buffer
  /** The way in which clients remove the version. The same request must get 404 the second time. Default: only REST removes it. */
  remove?(ask: Ask): Promise<KitRequest>
  /** The path of the published bytes. */
  file: string
  /** The path by which REST removes the version. Default: `file`. */
  artifact?(ask: Ask): Promise<string>
  /** The path of a list that contains the version. */
  list: string
  /** Matches the version once in that list. It needs the flag `g`. */
  listed: RegExp
}

export interface BundlingCase {
  publish: KitRequest[]
  /** The package and the version as people name them. A file without a version has ''. */
  package: string
  version: string
}

export interface BareFile {
  /** A noun phrase for the test's title, such as `a wheel`. */
  what: string
  /** The name of the uploaded file. */
  name: string
  bytes: Buffer
  /** What the user enters beside the file. */
  fields?: Record<string, string>
}

export interface AcceptedBareFile extends BareFile {
  /** 'package version' of everything that is published. */
  published: string[]
  /** The path at which a client finds the file, or a document that names it. */
  at: string
  /** What the reply from that path contains. Default: it has exactly the file's bytes. */
  contains?: string | RegExp
}

export interface BareFileCases {
  /** They are published in this order to one repository. */
  accepted: [AcceptedBareFile, ...AcceptedBareFile[]]
  /** They are sent to the same repository afterwards. `reason` matches the sentence of the refusal. */
  refused?: (BareFile & { reason: RegExp })[]
}
