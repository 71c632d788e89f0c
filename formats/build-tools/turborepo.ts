/** The Remote Cache API of Turborepo. The team in its queries has no meaning here, since the address names the cache. */

import { type BuildTool, DURATION_HEADER } from '../../protocol/format/build-tool.js'
import { empty, json } from '../../protocol/http/reply.js'

export const turborepo: BuildTool = {
  name: 'turborepo',
  entryAt(path) {
    const key = /^v8\/artifacts\/([0-9a-f]{8,128})$/.exec(path)?.[1]
    return key === undefined ? undefined : { key, isNeverEmpty: true }
  },
  fixedReply({ method }, path) {
    // With `preflight`, Turborepo sends its token only if this reply allows it.
    if (method === 'OPTIONS') return empty(200, { 'access-control-allow-headers': 'authorization' })
    if (path === 'v8/artifacts/status') return json({ status: 'enabled' })
    return path === 'v8/artifacts/events' ? json({}) : undefined
  },
  // The tag is Turborepo's own signature.
  keptHeaders: [DURATION_HEADER, 'x-artifact-tag'],
  error: ({ kind, message }, status) => json({ error: { code: kind, message } }, status),
}
