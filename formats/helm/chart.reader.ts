/** Reads the YAML documents of a chart behind the door (protocol/runtime/reading). */

import { reader } from '../../protocol/runtime/reading/reader.js'
import { parseYaml } from '../text/yaml.js'
import { YAML_IN_PLACE_BYTES } from '../text/yaml-document.js'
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
