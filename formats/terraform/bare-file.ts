/** Publishes an archive from a form. The name of a provider's archive tells everything but its namespace; that of a module tells nothing. */

import { type BareFile, type BareFileSupport, sendWhole } from '../../protocol/format/bare-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { PROVIDER_FILE } from './name.js'

export const bareFiles: BareFileSupport = {
  endings: ['.zip', '.tar.gz', '.tgz'],
  fields: [
    { name: 'namespace', label: 'Namespace', hint: 'Such as the name of your team' },
    { name: 'name', label: 'Name', hint: 'Only for a module, such as network' },
    { name: 'system', label: 'System', hint: 'Only for a module: its main provider, such as aws' },
    { name: 'version', label: 'Version', hint: 'Only for a module, such as 1.2.3' },
  ],
  async *requests(file) {
    yield sendWhole('PUT', `/${encodePath(pathFor(file))}`, file)
  },
}

function pathFor(file: BareFile): string {
  const required = (field: string): string => {
    const value = file.field(field)
    if (value === undefined) throw new RegistryError('invalid', `The archive does not tell its ${field}: enter it`)
    return value
  }
  const [, type, version] = PROVIDER_FILE.exec(file.name) ?? []
  if (type !== undefined) return `${required('namespace')}/${type}/${version}/${file.name}`
  return (
    ['namespace', 'name', 'system', 'version'].map(required).join('/') +
    (file.name.endsWith('.zip') ? '.zip' : '.tar.gz')
  )
}
