/** Publishes a package, or a package of symbols, as `nuget push` does. */
import type { BareFileSupport } from '../../protocol/format/bare-file.js'
import { sendForm } from '../text/form-body.js'

export const bareFiles: BareFileSupport = {
  // A package comes before its symbols.
  endings: ['.nupkg', '.snupkg'],
  isWrapped: true,
  async *requests(file) {
    yield sendForm('PUT', '/v2/package', file, { fields: {}, under: 'package' })
  },
}
