/** The Remote Cache API of Turborepo. The team in its queries has no meaning here, since the address names the cache. */

import { type BuildTool, DURATION_HEADER } from '../../protocol/format/build-tool.js'
import { json } from '../../protocol/http/reply.js'

export const turborepo: BuildTool = {
  name: 'turborepo',
  entryAt(path) {
    const key = /^v8\/artifacts\/([0-9a-f]{8,128})$/.exec(path)?.[1]
    return key === undefined ? undefined : { key }
  },
  fixedReply(_, path) {
    if (path === 'v8/artifacts/status') return json({ status: 'enabled' })
    return path === 'v8/artifacts/events' ? json({}) : undefined
  },
  // The tag is Turborepo's own signature.
  keptHeaders: [DURATION_HEADER, 'x-artifact-tag'],
  error: ({ kind, message }, status) => json({ error: { code: kind, message } }, status),
}
