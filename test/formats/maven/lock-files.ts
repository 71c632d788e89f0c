/** The lock files of Maven. */

import { SUM } from '../../fuzz/format-targets.js'
import { type LockFileCases, writtenByTool } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      { ...writtenByTool('maven', 'gradle.lockfile'), found: ['example.test:lib 1.2', 'example.test:util 2.0-jre'] },
      {
        ...writtenByTool('maven', 'verification-metadata.xml'),
        found: ['example.test:lib 1.2 lib-1.2.jar sha256:aaaaaa sha256:bbbbbb lib-1.2.pom sha1:111111'],
      },
      {
        name: 'gradle.lockfile',
        text: '# locked\ng:a:1.0=compileClasspath\nempty=\n',
        found: ['g:a 1.0'],
      },
      {
        name: 'verification-metadata.xml',
        text: `<verification-metadata><components><component group="g" name="a" version="1"><artifact name="a-1.jar"><sha256 value="${SUM}"><also-trust value="${SUM}"/></sha256></artifact></component></components></verification-metadata>`,
        found: ['g:a 1 a-1.jar sha256:ababab sha256:ababab'],
      },
    ],
    refused: [
      ['gradle.lockfile', 'not:coordinates'],
      ['verification-metadata.xml', '<project/>'],
      ['verification-metadata.xml', '<!DOCTYPE a><verification-metadata/>'],
    ],
  }
}
