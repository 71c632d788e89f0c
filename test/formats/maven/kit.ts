/** What the shared tests need to know about Maven. */

import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { packageRoot } from '../../../deploy/root.js'
import { program } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { mavenRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { mavenScript } from './script.js'

const MAVEN_PLUGINS = join(packageRoot(), '.build', 'clients', 'maven-plugins')

export const mavenKit: FormatKit = {
  format: 'maven',
  script: mavenScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: mavenRows,
  readers,
  lockFiles,
  client: async (url, folder) => {
    const client = program('mvn')
    const copy = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy'
    const own = ['-B', '-q', '-s', 'settings.xml', `-Dmaven.repo.local=${folder}/repository`]
    await cp(MAVEN_PLUGINS, join(folder, 'repository'), { recursive: true }).catch(() => {
      client.command = undefined
    })
    return {
      client,
      runs: [[...own, copy, '-Dartifact=com.example:moss:1.0.0', '-DoutputDirectory=out']],
      files: {
        'settings.xml': `<settings><mirrors><mirror><id>cairn</id><mirrorOf>*</mirrorOf><url>${url}</url></mirror></mirrors></settings>`,
      },
      leaves: 'out/moss-1.0.0.jar',
    }
  },
  upstream: {
    probe: {
      path: 'junit/junit/maven-metadata.xml',
      content:
        '<metadata><groupId>junit</groupId><artifactId>junit</artifactId><versioning><versions><version>4.13</version></versions></versioning></metadata>',
    },
    indirectRequests: (name) =>
      ['', '/1.0.0', '/2.0-SNAPSHOT'].flatMap((folder) =>
        ['', '.sha1'].map((end) => `/com/example/${name}${folder}/maven-metadata.xml${end}`),
      ),
  },
  advisoryRanges: [
    {
      ecosystem: 'Maven:https://other.example',
      events: 'introduced:2.0-beta9 fixed:2.15.0',
      affected: ['2.0-rc1', '2.9', '2.15.0-SNAPSHOT'],
      clear: ['2.0-alpha1', '2.15'],
    },
  ],
}
