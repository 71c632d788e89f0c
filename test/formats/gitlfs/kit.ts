/** What the shared tests need to know about Git LFS. */

import { built } from '../../clients/client.js'
import { pointerOf } from '../../support/lfs-object.js'
import type { FormatKit } from '../kit.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { routes, sample } from './sample.js'
import { gitlfsScript } from './script.js'

export const gitlfsKit: FormatKit = {
  format: 'gitlfs',
  script: gitlfsScript,
  imports,
  sample,
  routes,
  publishing,
  lockFiles,
  client: (url) => {
    const { oid, size } = pointerOf('a moss')
    const { name, command } = built('git-lfs')
    return {
      client: { name, command: command && ['sh', '-c', 'git init -q && "$0" "$@" < pointer', ...command] },
      runs: [['smudge']],
      files: {
        '.lfsconfig': `[lfs]\nurl = ${url}/moss\n`,
        pointer: `version https://git-lfs.github.com/spec/v1\noid sha256:${oid}\nsize ${size}\n`,
      },
      leaves: oid,
    }
  },
  upstream: {
    probe: { path: 'objects/batch', content: '{"objects":[{"error":{"code":404}}]}' },
    // Objects are named by their bytes, so people reserve a folder.
    reservedName: (name) => `${name}/*`,
  },
}
