/** Publishes a wheel or a source archive with the form that `twine upload` sends. */
import type { BareFile, BareFileSupport, ClientRequest } from '../../protocol/format/bare-file.js'
import { sendForm } from '../text/form-body.js'
import { parseFilename, SOURCE_ENDINGS } from './filename.js'

export const bareFiles: BareFileSupport = {
  endings: ['.whl', ...SOURCE_ENDINGS.keys()],
  isWrapped: true,
  async *requests(file) {
    yield uploadForm(file)
  },
}

/** `more`: further fields of the form. */
export function uploadForm(file: BareFile, more: Readonly<Record<string, string>> = {}): ClientRequest {
  const { name, version, kind } = parseFilename(file.name)
  const about = { name, version, filetype: kind, sha256_digest: file.sha256 }
  const fields = { ':action': 'file_upload', protocol_version: '1', ...about, ...more }
  const form = sendForm('POST', '/legacy/', file, { fields, under: 'content' })
  return { ...form, publishes: { package: name, version } }
}
