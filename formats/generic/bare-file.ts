/** Publishes a bare file under the path that its publisher chooses, as `curl -T` does. */
import { type BareFileSupport, sendWhole } from '../../protocol/format/bare-file.js'
import { encodePath } from '../../protocol/http/path.js'

export const bareFiles: BareFileSupport = {
  endings: [],
  fields: [
    { name: 'path', label: 'Folder', hint: 'Ends with a slash, such as docs/2026/. Without one, it is the whole path' },
  ],
  async *requests(file) {
    const path = (file.field('path') ?? '').replace(/^\/+/, '')
    const whole = path === '' || path.endsWith('/') ? path + file.name : path
    yield { ...sendWhole('PUT', `/${encodePath(whole)}`, file), publishes: { package: whole, version: '' } }
  },
  component: (field, name) => ({
    fields: { path: `${(field('directory') ?? '').replace(/(?<!\/)\/+$/, '')}/${field('filename') ?? name}` },
  }),
}
