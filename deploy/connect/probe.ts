/** Asks the machine at an address how it is, and measures the round trip. No credentials are sent. */
import { z } from 'zod'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client } from '../client.js'

const healthSchema = z.object({
  fleet: z.string(),
  /** The primary has none. */
  node: z.string().optional(),
  node_id: z.string().optional(),
  number: z.number().default(0),
  records: z.string().default('complete'),
  primary: z.string().optional(),
  alarm: z.string().nullish(),
  disk: z.string().nullish(),
  stopped: z.array(z.string()).default([]),
})
export type ProbedHealth = z.output<typeof healthSchema>

/** `problem`: why clients should not use the machine. `isStranger`: a server has answered that is no Cairn. */
export type ProbeResult =
  | { health: ProbedHealth; ms: number; problem: string | undefined }
  | { health?: undefined; ms?: undefined; problem: string; isStranger?: boolean }

interface TimedReply {
  ms: number
  reply: unknown
}

export const PROBE_MS = 5_000
const FEWEST_SAMPLES = 4
const MOST_SAMPLES = 24
const SAMPLING_MS = 200

/** The probe asks once by default, so the round trip includes opening the connection. To compare round trips, pass `fastestOf`. */
export async function probe(
  url: string,
  timeoutMs: number = PROBE_MS,
  sampling: typeof fastestOf = (sample) => sample(),
): Promise<ProbeResult> {
  const client = () => new Client({ url, token: undefined, signal: deadline(timeoutMs) })
  const reasonOf = (error: unknown): string =>
    error instanceof RegistryError ? error.message : `There is no reply from ${url} within ${Math.round(timeoutMs)} ms`
  try {
    const { ms, reply } = await sampling(() => timedHealth(client()))
    const { data: health } = healthSchema.safeParse(reply)
    if (!health) return { problem: `${url} does not answer as a Cairn registry`, isStranger: true }
    const unready = await client()
      .raw('GET', '/ready')
      .then((ready) => ready.body?.cancel())
      .then(() => undefined, reasonOf)
    const incomplete = health.records === 'complete' ? undefined : 'It is still loading its records'
    return { health, ms, problem: unready ?? health.alarm ?? health.disk ?? incomplete }
  } catch (error) {
    const isStranger =
      error instanceof RegistryError && (error.kind === 'missing' || error.cause instanceof SyntaxError)
    return { problem: reasonOf(error), isStranger }
  }
}

async function timedHealth(client: Client): Promise<TimedReply> {
  const startMs = performance.now()
  const reply = await client.health()
  return { ms: performance.now() - startMs, reply }
}

/**
 * Returns the shortest time and the last reply. A busy machine adds more to most requests than near addresses differ by, so those get more
 * samples. The first request opens the connection, and its time is left out of the budget.
 */
export async function fastestOf(sample: () => Promise<TimedReply>): Promise<TimedReply> {
  let fastest = await sample()
  let spentMs = 0
  for (let count = 1; count < (spentMs < SAMPLING_MS ? MOST_SAMPLES : FEWEST_SAMPLES); count++) {
    const { ms, reply } = await sample()
    spentMs += ms
    fastest = { ms: Math.min(ms, fastest.ms), reply }
  }
  return fastest
}
