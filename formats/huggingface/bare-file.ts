/** A file from a browser becomes a commit of its own. */

import { type BareFileSupport, sendWhole } from '../../protocol/format/bare-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkNewName, MAIN } from './name.js'

export const bareFiles: BareFileSupport = {
  endings: [],
  fields: [
    { name: 'model', label: 'Model', hint: 'Such as acme/classifier, or datasets/acme/reviews for a data set' },
    { name: 'branch', label: 'Branch', hint: `Default: ${MAIN}` },
    { name: 'folder', label: 'Folder', hint: 'Inside the model, such as onnx. Default: none' },
  ],
  async *requests(file) {
    const name = file.field('model')?.toLowerCase()
    const [branch = MAIN, folder] = [file.field('branch'), file.field('folder')]
    if (name === undefined) throw new RegistryError('invalid', 'Name the model that the file belongs to')
    const path = folder === undefined ? file.name : `${folder.replace(/\/$/, '')}/${file.name}`
    const address = `/${checkNewName(name)}/resolve/${encodeURIComponent(branch)}/${encodeURIComponent(path)}`
    yield { ...sendWhole('PUT', address, file), publishes: { package: name, version: branch } }
  },
}
