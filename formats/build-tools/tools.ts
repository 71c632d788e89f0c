/** The build tools whose caches Cairn serves. */

import type { BuildTool } from '../../protocol/format/build-tool.js'
import { bazel } from './bazel.js'
import { ccache } from './ccache.js'
import { go } from './go.js'
import { gradle } from './gradle.js'
import { nx } from './nx.js'
import { sccache } from './sccache.js'
import { turborepo } from './turborepo.js'

export const BUILD_TOOLS: readonly BuildTool[] = [gradle, bazel, ccache, sccache, turborepo, nx, go]
