/** The entries of a large zip archive take a hundred megabytes of memory while it is examined, so such archives wait for each other. */

import type { Bytes } from '../../protocol/runtime/bytes.js'
import { FairQueue } from '../../protocol/runtime/fair-queue.js'
import type { ReadingClient } from '../../protocol/runtime/reading/reader.js'
import { findEnd } from './zip-end.js'

/** In bytes. Directories of this size have some tens of thousands of entries. */
const LARGE_DIRECTORY = 4 * 1024 * 1024
const turns = new FairQueue(1)

/** Runs `examine`, which reads the archive's directory. It must not wait for the turn of another archive. */
export async function inZipTurn<T>(
  bytes: Bytes,
  { client, signal }: ReadingClient,
  examine: () => Promise<T>,
): Promise<T> {
  // `examine` says what is wrong with an archive that has no proper end.
  const end = bytes.size > LARGE_DIRECTORY ? await findEnd(bytes, signal).catch(() => undefined) : undefined
  if (!end || end.size <= LARGE_DIRECTORY) return examine()
  return turns.run(client, () => {
    signal?.throwIfAborted()
    return examine()
  })
}
