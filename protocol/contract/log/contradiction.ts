/** Two checkpoints that an honest primary cannot both have signed. Anybody who has such a pair can prove the contradiction. */
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import type { Checkpoint } from './checkpoint.js'

export const contradictionShape = z.object({
  /** Describes the contradiction in a sentence. */
  sentence: z.string().max(500),
  /** Both signed notes (checkpoint.ts), as evidence. */
  notes: z.tuple([z.string().max(4096), z.string().max(4096)]),
  /** ISO 8601, by the clock of the machine that found the contradiction. */
  at: z.iso.datetime(),
})
export type Contradiction = z.infer<typeof contradictionShape>

/** Returns the contradiction as a sentence; undefined: both checkpoints can belong to one log. Expects verified signatures. */
export function contradicts(one: Checkpoint, other: Checkpoint): string | undefined {
  if (one.epoch !== other.epoch) return undefined
  const [shorter, longer] = one.number <= other.number ? [one, other] : [other, one]
  if (shorter.number === longer.number)
    return Buffer.compare(one.root, other.root) === 0
      ? undefined
      : `Two different logs of length ${one.number} are signed: the log was forked`
  if (shorter.time <= longer.time) return undefined
  return `A log of ${shorter.number} was signed after one of ${longer.number}: the log was rolled back`
}

/** The error for a machine that found a contradiction and no longer trusts the log. */
export function contradictionError({ sentence }: Pick<Contradiction, 'sentence'>): RegistryError {
  return new RegistryError('corrupt', sentence, { code: 'log_contradiction' })
}
