/**
 * Preloaded into every Node process of a whole run: makes V8 optimize only code that is really hot. By default, the optimizing compiler takes
 * an eighth of all processor time of the tests, mostly for code whose process ends before that work pays. Node accepts neither flag in
 * NODE_OPTIONS.
 */
import { setFlagsFromString } from 'node:v8'
import { isMainThread } from 'node:worker_threads'

/** They are 30 and 55 times the default. A hot loop uses them up within milliseconds. */
const FLAGS = ['--interrupt-budget=2000000', '--wasm-tiering-budget=100000000']

// The flags belong to the V8 of Node 20. Later versions would print an error for the first one.
if (isMainThread && process.versions.node.startsWith('20.')) for (const flag of FLAGS) setFlagsFromString(flag)
