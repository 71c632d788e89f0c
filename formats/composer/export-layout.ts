/**
 * An export is a static repository whose packages.json includes one document for each package. Composer resolves the relative address of an
 * archive against the project's folder, so `../KEY/…` is right both from packages.json and from a project beside the repository's folder.
 */
import type { ExportLayout } from '../../protocol/format/layout.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import type { JsonObject } from '../text/json.js'
import { unmarkedJson } from './json-marks.js'
import { currentAmong, listedEntry } from './metadata.js'
import { ROOT } from './upstream-index.js'

export const layout: ExportLayout = {
  async *documents({ repository, name, versions }) {
    const entries: JsonObject = {}
    for (const [version, record] of await currentAmong(versions)) {
      if (pace.isDue) await pace.rest()
      entries[version] = listedEntry(`../${repository.key}`, record)
    }
    yield { place: `${name}/versions.json`, text: unmarkedJson({ packages: { [name]: entries } }) }
  },
  root: (places) => ({
    place: ROOT,
    text: JSON.stringify({ packages: {}, includes: Object.fromEntries(places.map((place) => [place, {}])) }),
  }),
}
