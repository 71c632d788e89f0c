/** Imports distributions with their attestations. Indexes and metadata files are made here. */
import { type ImportSupport, onlyRequest, sendText } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { isObject } from '../text/json.js'
import { uploadForm } from './bare-file.js'
import { normalName } from './name.js'

export const imports: ImportSupport = {
  listingFolder: 'simple/',
  place({ path }) {
    if (/\.(?:metadata|provenance|html)$|(?:^|\/)simple(?:\/[^/.]*)?\/?$/.test(path)) return undefined
    return { group: normalName(path.replace(/^.*\//, '').replace(/-\d.*/s, '')) }
  },
  requests(file) {
    const { attestations } = file.item
    return attestations === undefined
      ? undefined
      : onlyRequest(uploadForm(file, { attestations: listIn(attestations) }))
  },
  yank({ package: name, version }, reason) {
    const path = `/pypi/${encodePath(`${name}/${version}`)}/yank`
    return reason === undefined ? sendText('DELETE', path) : sendText('PUT', path, reason.replace(/\s+/g, ' '))
  },
  remove: ({ path }) => sendText('DELETE', `/${encodePath(path)}`),
}

/** An upload has a list of attestations. An index serves them in bundles (PEP 740). */
function listIn(text: string): string {
  const document = jsonIn(text)
  const bundles = isObject(document) ? document.attestation_bundles : undefined
  if (!Array.isArray(bundles)) return text
  return JSON.stringify(bundles.filter(isObject).flatMap(({ attestations }) => attestations ?? []))
}
