/** As much of WebDAV as sccache uses. Before each write it asks whether the folder exists, and here every folder does. */

import type { BuildTool } from '../../protocol/format/build-tool.js'
import { empty } from '../../protocol/http/reply.js'

/** sccache does not start if reading this file is refused, and it only reads from then on if writing it is. */
const CHECK = '.sccache_check'
const FOLDER =
  '<?xml version="1.0" encoding="utf-8"?><D:multistatus xmlns:D="DAV:"><D:response><D:href>/</D:href><D:propstat><D:prop>' +
  '<D:getlastmodified>Thu, 01 Jan 2026 00:00:00 GMT</D:getlastmodified><D:resourcetype><D:collection/></D:resourcetype>' +
  '</D:prop><D:status>HTTP/1.1 200 OK</D:status></D:propstat></D:response></D:multistatus>'

export const sccache: BuildTool = {
  name: 'sccache',
  entryAt(path) {
    if (!/^[\w./-]{1,200}$/.test(path)) return undefined
    return path.endsWith(CHECK) ? { key: path, isAuxiliary: true } : { key: path }
  },
  fixedReply({ method }, path) {
    if (method === 'PROPFIND') return { status: 207, headers: { 'content-type': 'application/xml' }, body: FOLDER }
    if (method === 'MKCOL') return empty(201)
    return method === 'GET' && path.endsWith(CHECK) ? empty(404) : undefined
  },
  acceptsRefusedWrites: true,
}
