/** What the bench needs to know of a package client: its projects, and how it builds one from a given registry. */
import type { Client } from '../../../test/clients/client.js'
import type { ReplayedUpstream, UpstreamFormat } from '../replay/replay.js'

export interface BuildClient {
  /** A single word, as CAIRN_BENCH_PARTS takes it. */
  name: string
  format: UpstreamFormat
  program: Client
  projects: readonly [SampleProject, SampleProject]
  /** Matches the paths of the files that a build has downloaded or unpacked, which must not depend on the registry. */
  results: RegExp
  /** For clients that build from a lock file. `write` runs once, and its files are in the folder of every build. */
  lock?: { files: readonly string[]; write(build: BuildFolder): Promise<void> }
  /** Puts at the upstream what cannot be recorded. `kept` is a folder that outlasts the run. */
  provide?(upstream: ReplayedUpstream, dependencies: readonly string[], kept: string): Promise<void>
  build(build: BuildFolder): Promise<void>
}

export interface SampleProject {
  name: string
  /** Separated by spaces, in the client's own notation. */
  dependencies: string
  /** The dependency that is added later. */
  added: string
}

/** A new folder, which is the client's home too. */
export interface BuildFolder {
  folder: string
  dependencies: readonly string[]
  /** The address of the registry or repository, without a slash at its end. */
  registry: string
  /** The PEM file of the upstreams' certificate authority. */
  authority: string
  write(files: Record<string, string>): Promise<void>
  /** Runs the client in the office. Only this counts as the build's time. */
  run(args: readonly string[], variables?: Record<string, string>): Promise<void>
}
