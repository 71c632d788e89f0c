/** Publishes a binary package in one component of a suite. */
import { type BareFileSupport, sendWhole } from '../../protocol/format/bare-file.js'
import { placeOf } from './place.js'

export const SUITE = 'stable'
export const COMPONENT = 'main'

export const bareFiles: BareFileSupport = {
  endings: ['.deb', '.ddeb'],
  fields: [
    { name: 'suite', label: 'Suite', hint: `Default: the setting default_suite, or ${SUITE}` },
    { name: 'component', label: 'Component', hint: `Default: ${COMPONENT}` },
  ],
  async *requests(file) {
    const suite = file.field('suite') ?? file.repository.record.settings?.default_suite ?? SUITE
    const place = placeOf(String(suite), file.field('component') ?? COMPONENT)
    yield sendWhole('PUT', `/pool/${place}/upload`, file)
  },
}
