/** Reads the YAML documents of a chart behind the door (protocol/runtime/reading). */

import { RegistryError } from '../../protocol/runtime/errors.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { parseYaml } from '../text/yaml.js'
import { composeYaml, YAML_IN_PLACE_BYTES } from '../text/yaml-document.js'
import { parseChartYaml } from './metadata.js'
import { PROVENANCE_LIMIT, parseProvenance } from './provenance.js'

/** The input is Chart.yaml, which has `length` bytes, followed by requirements.yaml if there is one. */
export const readChartYaml = reader({
  module: new URL('./chart.reader.js', import.meta.url),
  what: 'Chart.yaml',
  mostBytes: 1024 * 1024,
  inPlaceBytes: YAML_IN_PLACE_BYTES,
  read: (bytes: Buffer, length: number) =>
    parseChartYaml(bytes.subarray(0, length), length < bytes.length ? bytes.subarray(length) : undefined),
})

export const readProvenanceText = reader({
  module: new URL('./chart.reader.js', import.meta.url),
  what: 'The provenance file',
  mostBytes: PROVENANCE_LIMIT,
  inPlaceBytes: YAML_IN_PLACE_BYTES,
  read: (bytes: Buffer, _: undefined) => parseProvenance(bytes),
})

/** One version in the index.yaml of another repository. */
export const readListedVersion = reader({
  module: new URL('./chart.reader.js', import.meta.url),
  what: 'A version in the index',
  mostBytes: 2 * 1024 * 1024,
  inPlaceBytes: YAML_IN_PLACE_BYTES,
  read: (bytes: Buffer, _: undefined) => parseYaml(bytes.toString(), 'A version in the index'),
})

const MOST_ALIASES = 1000
const LONGEST_JSON = 16 * 1024 * 1024

/** Turns a small index.yaml of another repository into JSON, with its aliases resolved. Numbers stay the texts that were written. */
export const readWholeIndex = reader({
  module: new URL('./chart.reader.js', import.meta.url),
  what: 'The index',
  mostBytes: 1024 * 1024,
  // Aliases make a short text long.
  inPlaceBytes: 1024,
  read: (bytes: Buffer, _: undefined) => {
    const broken = (how: string, cause?: unknown) => new RegistryError('invalid', `The index ${how}`, { cause })
    const document = composeYaml(bytes.toString(), { schema: 'failsafe', customTags: ['null'], merge: true }, broken)
    try {
      const json = JSON.stringify(document.toJS({ maxAliasCount: MOST_ALIASES }))
      if (json.length <= LONGEST_JSON) return json
    } catch (cause) {
      throw broken('has aliases that cannot be resolved', cause)
    }
    throw broken('is too large once its aliases are resolved')
  },
})
