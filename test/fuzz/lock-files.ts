/** The lock files of a kit, read as their names say. */
import assert from 'node:assert/strict'
import { readersFor } from '../../protocol/format/lock-file.js'
import type { FormatKit } from '../formats/kit.js'
import { formatOf } from './format-targets.js'
import { type FuzzTarget, ofText } from './target.js'

export function lockFileTargets({ format, lockFiles }: FormatKit): FuzzTarget[] {
  const { samples = [] } = lockFiles?.() ?? {}
  return [...new Set(samples.map(({ name }) => name))].map((name) => {
    const [file = assert.fail(name)] = readersFor(formatOf(format).lock ?? assert.fail(format), name)
    const texts = samples.filter((sample) => sample.name === name).map(({ text }) => text)
    return ofText(name, (text) => file.read(text, { os: 'linux', architecture: 'amd64' }), ...texts)
  })
}
