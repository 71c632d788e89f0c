/** Imports charts, and then their provenance files. The index is made here. */
import type { ImportSupport } from '../../protocol/format/imported-file.js'
import { PROVENANCE_SUFFIX } from './name.js'

export const imports: ImportSupport = {
  place: ({ path }) =>
    /(?:^|\/)index(?:-cache)?\.yaml$/.test(path) ? undefined : { stage: path.endsWith(PROVENANCE_SUFFIX) ? 1 : 0 },
}
