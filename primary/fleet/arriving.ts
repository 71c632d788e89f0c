/**
 * Chooses how a node gets a file that is arriving from an upstream (protocol/contract/wire/arriving.ts). A recorded file can travel as a patch, and
 * once for a whole site, so a node behind a thin line waits for the record while the upstream is faster than its line. That is decided at the
 * beginning of the file: bytes that have been sent are never fetched again.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import {
  ARRIVING_HEADERS,
  type ArrivingAsk,
  type ArrivingBody,
  blockHashes,
} from '../../protocol/contract/wire/arriving.js'
import { ASSUMED_BYTES, LEAST_PATCHED_BYTES } from '../../protocol/contract/wire/patch.js'
import type { Reply } from '../../protocol/http/reply.js'
import { lastModifiedHeader } from '../../protocol/registry/serving/file-reply.js'
import type { Arrival } from '../../protocol/stores/arrival.js'

/** The longest wait without a byte for the node's clients, and how often the upstream's speed is looked at meanwhile. */
const [SILENT_MS, LOOK_MS] = [3000, 50]
/** A slice, and all slices together, as shares of the file. They cross the line a second time in the patch or its gaps. */
const [SLICE_SHARE, SLICES_SHARE] = [1 / 512, 1 / 32]
const MOST_SLICE_BYTES = 65_536
/** The upstream has this share of the line's time, and at most so long, to show its speed. It must then need no more than the other share. */
const [TRIAL_SHARE, TRIAL_MS] = [0.25, 2000]
/** A smaller file is not worth the round trip with which the site's home begins to fetch it. */
const LEAST_SHARED_BYTES = 1_048_576
const SENT_AT_ONCE_BYTES = 256 * 1024

/** Returns the record instead if the node should fetch the file like any other. */
export async function arrivingAnswer(arrival: Arrival, ask: ArrivingAsk): Promise<Reply | FileRecord> {
  const { from = 0, to, tag = arrival.tag, least = LEAST_PATCHED_BYTES } = ask
  let file = await arrival.begun()
  // A small file is sent at once, because fetching it by its record would take another round trip.
  const isFirst = ask.from === 0 && ask.tag === undefined
  if (file && isFirst && file.size <= SENT_AT_ONCE_BYTES)
    return replyWith(arrival, 'bytes', bytesOf(arrival, 0, file.size), file.size)
  if (file) return file
  if (tag !== arrival.tag) return replyWith(arrival, 'bytes', new Uint8Array())
  if (to !== undefined) return replyWith(arrival, 'bytes', bytesOf(arrival, from, to, 'readAhead'))
  const endMs = performance.now() + SILENT_MS
  while (!file && isWorthWaiting(arrival, ask) && performance.now() < endMs)
    file = await arrival.awaitedDuring(Promise.race([arrival.done, sleep(LOOK_MS, undefined)]))
  if (file && file.size >= least) return file
  if (!file && ask.from !== undefined && isWorthWaiting(arrival, ask)) {
    const length = Math.min(MOST_SLICE_BYTES, Math.ceil(SLICE_SHARE * leastSizeOf(arrival)))
    return replyWith(arrival, 'slice', arrival.read({ start: from, end: from + length }))
  }
  const size = file?.size ?? arrival.size
  const end = size ?? Number.POSITIVE_INFINITY
  if (ask.near && end >= LEAST_SHARED_BYTES)
    return replyWith(arrival, 'hashes', blockHashes(arrival.read({ start: from, end })), size)
  return replyWith(arrival, 'bytes', bytesOf(arrival, from, end), size)
}

function isWorthWaiting(arrival: Arrival, { rate, least = LEAST_PATCHED_BYTES, from = 0 }: ArrivingAsk): boolean {
  const { bytes, ms } = arrival.progress
  const size = arrival.size ?? Math.max(ASSUMED_BYTES, 2 * bytes)
  if (!rate || size < least || from > (SLICES_SHARE - SLICE_SHARE) * leastSizeOf(arrival)) return false
  const [lineMs, restMs] = [(1000 * size) / rate, ((size - bytes) * ms) / bytes]
  return ms <= Math.min(TRIAL_MS, TRIAL_SHARE * lineMs) || restMs <= (1 - TRIAL_SHARE) * lineMs
}

function leastSizeOf({ size, progress }: Arrival): number {
  return size ?? progress.bytes
}

function bytesOf(
  arrival: Arrival,
  from: number,
  to: number,
  how: 'read' | 'readAhead' = 'read',
): NonNullable<Reply['body']> {
  const size = Math.max(0, Math.min(to, arrival.size ?? to) - from)
  if (!Number.isFinite(size)) return arrival.read({ start: from, end: to })
  return {
    size,
    source: 'upstream',
    read: ({ start, end } = { start: 0, end: size }, signal) =>
      arrival[how]({ start: from + start, end: from + end }, signal),
  }
}

function replyWith(arrival: Arrival, kind: ArrivingBody, body: NonNullable<Reply['body']>, size = arrival.size): Reply {
  const headers = {
    'content-type': 'application/octet-stream',
    ...lastModifiedHeader(arrival),
    [ARRIVING_HEADERS.tag]: arrival.tag,
    [ARRIVING_HEADERS.body]: kind,
    ...(size !== undefined && { [ARRIVING_HEADERS.size]: String(size) }),
  }
  return { status: 200, headers, body }
}
