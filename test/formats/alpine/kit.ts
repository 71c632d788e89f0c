/** What the shared tests need to know about Alpine. */

import { APK } from '../../clients/apk.js'
import type { FormatKit } from '../kit.js'
import { textOf } from '../kit-parts/client-visit.js'
import { alpineRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { mergedIndex } from './merged-index.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { alpineScript } from './script.js'

export const alpineKit: FormatKit = {
  format: 'alpine',
  script: alpineScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: alpineRows,
  readers,
  lockFiles,
  client: async (url, folder) => {
    // The import is lazy because fleet.ts loads the whole program, which most users of the kits do not need.
    const { untilDespiteErrors } = await import('../../support/fleet.js')
    await untilDespiteErrors(async () => (await textOf(`${url}/keys.txt`)).startsWith('cairn-'))
    const key = (await textOf(`${url}/keys.txt`)).trim()
    const source = ['--root', folder, '--arch', 'x86_64', '--no-cache', '-X', `${url}/edge/main`]
    return {
      client: APK,
      runs: [['fetch', ...source, 'moss']],
      files: { [`etc/apk/keys/${key}`]: await textOf(`${url}/key`) },
      leaves: 'moss-1.0.0.apk',
      index: () => textOf(`${url}/edge/main/x86_64/APKINDEX.tar.gz`),
    }
  },
  upstream: {
    mergedIndex,
    probe: { path: 'latest-stable/main/x86_64/APKINDEX.tar.gz', content: Buffer.from('1f8b0800', 'hex') },
  },
  advisoryRanges: [
    {
      ecosystem: 'Alpine:v3.20',
      events: 'introduced:0 fixed:1.2.10-r1',
      affected: ['1.2.9-r5', '1.2.10_rc1-r3', '1.2.10-r0'],
      clear: ['1.2.10-r1', '1.2.10_p1-r0'],
    },
  ],
}
