import type { Bytes } from '../runtime/bytes.js'

/** A file of an upstream, as a format reads it to learn what the upstream's listing does not tell (`UpstreamProtocol.factsIn`). */
export interface ArrivedUpstreamFile {
  path: string
  /** Aborts when the time for reading is over. */
  signal: AbortSignal
  /** Opens this file, for archives that `entry` cannot read. */
  open(): Promise<Bytes>
  /** The first entry of this archive whose path matches. undefined: there is none. */
  entry(path: RegExp): Promise<Buffer | undefined>
  /** This file, or a small one of the same repository, which is fetched if necessary. undefined: there is none. */
  read(path: string): Promise<Buffer | undefined>
}
