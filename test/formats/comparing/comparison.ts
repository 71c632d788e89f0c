/**
 * A mirror is right when its client cannot tell it from the original. A comparison describes what a real client does at an upstream, and
 * compare.ts runs it three times: straight at the upstream, through a remote repository at the primary, and through a virtual repository at
 * a node. Each format that can mirror has its comparisons in test/formats/NAME/comparison.test.ts.
 */
import type { Client, Ran } from '../../clients/client.js'

export interface Comparison<Upstream extends ComparedUpstream> {
  format: string
  /** Names the client and the situation, as in `npm installs a tree with odd versions`. */
  title: string
  /** The comparison is skipped if one of them is not installed. */
  clients: readonly Client[]
  /** Another reason to skip it. */
  skip?: string | false
  /** Starts a real server, or a stand-in that follows the source of one. `folder` is empty, and is removed afterwards. */
  upstream(folder: string): Upstream | Promise<Upstream>
  /** Further REST fields of the remote repositories. */
  remote?(upstream: Upstream): Record<string, unknown>
  /** Further REST fields of the virtual repository. Its members are an empty local repository and a remote one. */
  virtual?: Record<string, unknown>
  /** The steps run in this order. Each machine keeps its files from one step to the next. */
  steps: readonly ComparedStep<Upstream>[]
  /** Each of these must occur at least once, so that the manual lists no difference that is gone. */
  differences?: readonly ExplainedDifference[]
}

export interface ComparedUpstream {
  /** The address that an administrator would give to Cairn, with a trailing slash. */
  url: string
  /** Hosts beside that of `url` to which the primary may connect. */
  hosts?: readonly string[]
  close?(): Promise<void>
}

export interface ComparedStep<Upstream> {
  title: string
  /** Changes the upstream first: a release, a rebuild, a yank, a new key, a moved branch. The repositories have a time to live of 0. */
  change?(upstream: Upstream): void | Promise<void>
  /** The step begins with an empty home and an empty project. Default: it finds what the earlier steps have left. */
  isOnNewMachine?: true
  /** Runs the client. It is called once for each machine, and may assert what the client must have done on all of them. */
  run(machine: ComparedMachine, upstream: Upstream): Promise<void>
  /** The files and folders that must be equal afterwards, relative to the project. The home is `../home`. Each must exist. */
  files: readonly string[]
  /** Matches paths of files that differ between two runs straight at the upstream, too, such as caches with the time of day in them. */
  unsteady?: RegExp
}

/** Every machine has the same paths, so files that contain their own location are equal. */
export interface ComparedMachine {
  /** The upstream's address or the repository's, with a trailing slash. It is masked in files and output. */
  readonly url: string
  readonly isDirect: boolean
  readonly home: string
  /** The working directory of clients. */
  readonly project: string
  /** Writes files by their paths relative to the project. */
  write(files: Record<string, string | Uint8Array>): Promise<void>
  /** Masks another spelling of `url`, such as a registry's name in an image reference. Call it on every machine with the same `mask`. */
  mask(text: string, mask: string): void
  /** Runs a client, and notes its exit code and its warnings for the comparison. */
  run(client: Client, args: string[], options?: ComparedRunOptions): Promise<Ran>
}

export interface ComparedRunOptions {
  /** Switch update checks and telemetry off here. */
  variables?: Record<string, string>
  /** Straight at the upstream, the client fails. Default: it must succeed there. */
  fails?: true
  /** All of the standard output is compared, as for a command that lists versions. Default: only warnings and errors are. */
  isListing?: true
  /** Matches parts of the output that differ between two runs straight at the upstream, too, such as durations. It needs the flag `g`. */
  unsteady?: RegExp
}

export interface ExplainedDifference {
  /** Matches the lines of differences.ts that describe it. Keep it narrow. */
  matches: RegExp
  /** Only the virtual repository may differ in this way. */
  isOnlyVirtual?: true
  /** The page in admin/manual/clients/ that lists the difference under the heading "Differences from the upstream". */
  page: string
  /** Words from the reason that the page gives. */
  says: string
}
