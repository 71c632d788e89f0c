/** The readers of Conan, with valid inputs for the fuzzer. */

import { parseManifest as parseConanManifest } from '../../../formats/conan/manifest.js'
import { matcherFor } from '../../../formats/conan/pattern.js'
import { parseReference } from '../../../formats/conan/reference.js'
import { parseSavedList } from '../../../formats/conan/saved-list.js'
import { AT, dating, listing, SUM } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes, ofText } from '../../fuzz/target.js'
import { manifestOf as conanManifestOf } from '../../support/conan-package.js'

const SAVED = {
  'leaf/1.0': {
    revisions: {
      [SUM.slice(32)]: {
        timestamp: 1.5,
        recipe_folder: 'a',
        packages: {
          [SUM.slice(24)]: { info: {}, revisions: { [SUM.slice(32)]: { timestamp: 2, package_folder: 'b/p' } } },
        },
      },
    },
  },
}

export function readers(): FuzzTarget[] {
  return [
    ofBytes('Conan manifests', parseConanManifest, conanManifestOf({ 'a.py': Buffer.alloc(1) }).bytes),
    ofBytes('saved Conan lists', parseSavedList, JSON.stringify(SAVED)),
    ofText(
      'Conan references and patterns',
      (input) =>
        matcherFor(
          input.slice(0, 500),
          true,
        )(parseReference(input) ?? { name: 'leaf', version: '1.0', user: 'a', channel: 'b' }),
      'leaf/1.0@corp/stable',
      'l?af/[!0-2]*',
    ),
    dating('conan', 'leaf/1.0/_/_/revisions/a/packages/b/revisions/c/files/conan_package.tgz', {
      revisions: [{ revision: 'c', time: AT }],
    }),
    listing('conan', 'leaf/1.0', [{ revisions: [{ revision: SUM.slice(32), time: AT }] }]),
  ]
}
