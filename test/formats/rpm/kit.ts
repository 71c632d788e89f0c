/** What the shared tests need to know about RPM. */

import { program } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { textOf } from '../kit-parts/client-visit.js'
import { rpmRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { mergedIndex } from './merged-index.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { rpmScript } from './script.js'

export const rpmKit: FormatKit = {
  format: 'rpm',
  script: rpmScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: rpmRows,
  readers,
  client: (url, folder) => ({
    client: program('dnf'),
    runs: [['-c', 'dnf.conf', `--installroot=${folder}/root`, '--releasever=9', '-y', 'makecache']],
    files: {
      'dnf.conf': `[main]\ncachedir=${folder}/cache\npersistdir=${folder}/state\nlogdir=${folder}/log\nreposdir=none\nvarsdir=none
pluginconfpath=/none\n[cairn]\nname=cairn\nbaseurl=${url}\nrepo_gpgcheck=1\ngpgkey=${url}/repodata/repomd.xml.key\n`,
    },
    leaves: 'primary.xml.gz',
    index: async () => {
      const [, list] = /href="([^"]*primary\.xml\.gz)"/.exec(await textOf(`${url}/repodata/repomd.xml`)) ?? []
      return list === undefined ? '' : textOf(`${url}/${list}`)
    },
  }),
  upstream: {
    mergedIndex,
    probe: {
      path: 'repodata/repomd.xml',
      content: '<?xml version="1.0"?>\n<repomd xmlns="http://linux.duke.edu/metadata/repo"/>',
    },
  },
  advisoryRanges: [
    {
      ecosystem: 'AlmaLinux:9',
      events: 'introduced:0 fixed:0:3.0.7-24.el9',
      affected: ['3.0.7-6.el9.x86_64'],
      clear: ['3.0.7-24.el9.x86_64', '1:1.0-1.el9.noarch'],
    },
  ],
}
