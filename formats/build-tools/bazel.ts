/**
 * Bazel's remote cache over HTTP. `cas/` holds files under their SHA-256, and `ac/` the results of actions, which name files. Bazel trusts
 * that the files of a result are there, and may ask for them much later, so a result without all of them is a miss.
 */

import type { BuildTool } from '../../protocol/format/build-tool.js'
import { empty } from '../../protocol/http/reply.js'
import { isRead } from '../../protocol/http/request.js'
import { EMPTY_FILE, executionMs, filesOfResult } from './bazel-result.js'

const PATH = /^(ac|cas)\/([0-9a-f]{64})$/

export const bazel: BuildTool = {
  name: 'bazel',
  entryAt(path) {
    const [, folder, digest] = PATH.exec(path) ?? []
    if (digest === undefined) return undefined
    // An action that was run again may have made other files, and those of its former result may be gone.
    if (folder === 'ac') return { key: path, isReplaceable: true, parts: filesOfResult, buildMsIn: executionMs }
    return { key: path, digest, isAuxiliary: true }
  },
  fixedReply: (request, path) => (path === EMPTY_FILE && isRead(request) ? empty(200) : undefined),
}
