/** Measures the round trip to an address, and asks the machine there how it is. No credentials are sent. */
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

export const PROBE_MS = 5_000
/** The first request also opens the connection, and the fastest one counts. */
const SAMPLES = 4

export async function probe(url: string, timeoutMs: number = PROBE_MS): Promise<ProbeResult> {
  const client = () => new Client({ url, token: undefined, signal: deadline(timeoutMs) })
  const reasonOf = (error: unknown): string =>
    error instanceof RegistryError ? error.message : `There is no reply from ${url} within ${Math.round(timeoutMs)} ms`
  try {
    let ms = Number.POSITIVE_INFINITY
    let reply: unknown
    for (let i = 0; i < SAMPLES; i++) {
      const startMs = performance.now()
      reply = await client().health()
      ms = Math.min(ms, performance.now() - startMs)
    }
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
