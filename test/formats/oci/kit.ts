/** What the shared tests need to know about OCI. */

import { program } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { ociRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { ociScript } from './script.js'

export const ociKit: FormatKit = {
  format: 'oci',
  script: ociScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: ociRows,
  readers,
  lockFiles,
  client: (url) => {
    const { host, pathname } = new URL(url)
    const image = `docker://${host}/${pathname.split('/').at(-1)}/moss:latest`
    return {
      client: program('skopeo'),
      runs: [['copy', '--src-tls-verify=false', image, 'dir:out']],
      leaves: 'out/manifest.json',
    }
  },
  upstream: {
    probe: { path: 'v2/', content: '{}', challengesEverybody: true },
  },
}
