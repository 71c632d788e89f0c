/**
 * Every reader that this project wrote gets damaged copies of valid inputs. It returns or throws a `RegistryError`; it never throws anything
 * else, overflows the stack or hangs.
 */

import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { kits } from '../formats/kits.js'
import { Random } from '../support/random.js'
import { ARCHIVES } from './archives.js'
import { DOCUMENTS } from './documents.js'
import { EVIDENCE } from './evidence.js'
import { GIT } from './git.js'
import { INSTALLED } from './installed.js'
import { lockFileTargets } from './lock-files.js'
import { MESSAGES } from './messages.js'
import { mutated } from './mutations.js'
import { ROUNDS, SEED } from './rounds.js'
import { drain } from './target.js'

const REPEATS = 20_000

describe(`damaged input (CAIRN_SEED=${SEED})`, () => {
  for (const target of [
    ...ARCHIVES,
    ...DOCUMENTS,
    ...INSTALLED,
    ...MESSAGES,
    ...EVIDENCE,
    ...GIT,
    ...kits.flatMap((kit) => [...(kit.readers?.() ?? []), ...lockFileTargets(kit)]),
  ])
    it(`the reader of ${target.name} returns, or refuses with a clear error`, {
      skip: target.skip ?? false,
    }, async () => {
      const samples = target.samples.map((sample) => Buffer.from(sample))
      for (const sample of samples) await drain(target.read(Buffer.from(sample)))
      const random = new Random(SEED)
      for (let round = 0; round < ROUNDS; round++) {
        const input = mutated(random.pick(samples), random, REPEATS)
        try {
          await drain(target.read(Buffer.from(input)))
        } catch (error) {
          if (error instanceof RegistryError || (target.throwsAnything && !/call stack/.test(String(error)))) continue
          const shown = JSON.stringify(input.toString('latin1', 0, 2000))
          assert.fail(
            `Round ${round}, ${input.length} bytes: ${shown}\n${error instanceof Error ? error.stack : error}`,
          )
        }
      }
    })
})
