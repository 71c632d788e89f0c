/** An archive that arrives without ansible-galaxy is published by the same form. */
import type { BareFileSupport } from '../../protocol/format/bare-file.js'
import { sendForm } from '../text/form-body.js'

export const bareFiles: BareFileSupport = {
  endings: ['.tar.gz'],
  isWrapped: true,
  async *requests(file) {
    yield sendForm('POST', '/api/v3/artifacts/collections/', file, { fields: { sha256: file.sha256 }, under: 'file' })
  },
}
