/**
 * When the loading of a new node's records pauses for clients, whose requests need many turns of the event loop and the same primary. In
 * its first seconds the loading stands still while there are any, since clients have usually been waiting for the new node. Afterwards it
 * keeps a fifth of the time, so that it ends under any load.
 */

import { pause, type TimerClock } from '../../protocol/runtime/clock.js'
import { pace } from '../../protocol/runtime/reading/pace.js'

const FIRST_CLIENTS_MS = 10_000
const LOOK_MS = 100
const [REST_FACTOR, LONGEST_REST_MS] = [4, 500]

/** Returns the function that the loading awaits between its steps. It throws once the signal is aborted. */
export function loadingPauses(hasClients: () => boolean, clock: TimerClock, signal: AbortSignal): () => Promise<void> {
  const begunMs = clock.now()
  let resumedMs = begunMs
  // The machine's clock may be set back.
  const isEarly = () => Math.abs(clock.now() - begunMs) < FIRST_CLIENTS_MS
  return async () => {
    const restMs = Math.min(LONGEST_REST_MS, REST_FACTOR * Math.abs(clock.now() - resumedMs))
    if (hasClients()) await pause(clock, restMs, signal)
    else if (pace.isDue) await pace.rest()
    while (hasClients() && isEarly() && !signal.aborted) await pause(clock, LOOK_MS, signal)
    signal.throwIfAborted()
    resumedMs = clock.now()
  }
}
