/** Reads the specification of a gem behind the door (protocol/runtime/reading). */
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { YAML_IN_PLACE_BYTES } from '../text/yaml-document.js'
import { readSpec } from './gemspec.js'
import { parseSpecYaml } from './yaml.js'

/** In bytes: enough for the names of 100,000 files. */
export const SPEC_BYTES = 8 * 1024 * 1024
const WHAT = 'The specification in the gem'

export const readSpecYaml = reader({
  module: new URL('./gemspec.reader.js', import.meta.url),
  what: WHAT,
  mostBytes: SPEC_BYTES,
  inPlaceBytes: YAML_IN_PLACE_BYTES,
  read(bytes: Buffer, _: undefined) {
    const yaml = parseSpecYaml(bytes)
    measure(yaml, new Budget(WHAT, { values: 100_000, characters: 1_000_000 }))
    return readSpec(yaml)
  },
})

/** Aliases let a short document repeat a long text thousands of times, or contain itself. */
function measure(yaml: unknown, budget: Budget<'values' | 'characters'>): void {
  const waiting = [yaml]
  for (const value of waiting) {
    if (typeof value === 'string') budget.spend('characters', value.length)
    if (typeof value !== 'object' || value === null) continue
    for (const [key, inner] of Object.entries(value)) {
      budget.spend('values')
      budget.spend('characters', key.length)
      waiting.push(inner)
    }
  }
}
