/** Publishes a gem as `gem push` does. */
import { type BareFileSupport, sendWhole } from '../../protocol/format/bare-file.js'

export const bareFiles: BareFileSupport = {
  endings: ['.gem'],
  isWrapped: true,
  async *requests(file) {
    yield sendWhole('POST', '/api/v1/gems', file)
  },
}
