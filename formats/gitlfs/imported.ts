/** A source names an object as `[FOLDER/]objects/AB/CD/OID`. It must have the id that its path names. */

import type { ImportSupport } from '../../protocol/format/imported-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { sendAs } from './bare-file.js'
import { folders } from './imported-folder.js'
import { objectAt, ownPath } from './paths.js'

export const imports: ImportSupport = {
  place: ({ path }) => ({ group: path }),
  requests(file) {
    const object = objectAt(`${ownPath(`/${file.item.path}`).slice(1)}-${file.bytes.size}`)
    if (!object) throw new RegistryError('invalid', 'Its path is not that of an object of Git LFS')
    return sendAs(object, file)
  },
  products: { packages: /(?:^|\/)[0-9a-f]{64}$/ },
  folders,
}
