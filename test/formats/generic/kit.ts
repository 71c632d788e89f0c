/** What the shared tests need to know about generic files. */

import { program } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { genericScript } from './script.js'

export const genericKit: FormatKit = {
  format: 'generic',
  script: genericScript,
  imports,
  sample,
  routes,
  publishing,
  readers,
  lockFiles,
  client: (url) => ({ client: program('curl'), runs: [['-fsSO', `${url}/moss/file.txt`]], leaves: 'file.txt' }),
  upstream: {},
}
