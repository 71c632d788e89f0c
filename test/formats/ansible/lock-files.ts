/** The requirements files of ansible-galaxy. */
import type { LockFileCases } from '../kit-parts/lock-files.js'

const REQUIREMENTS = `---
roles:
  - name: acme.web
collections:
  - acme.any
  - name: acme.leaf
    version: 1.10
  - name: acme.moss
    version: "==2.0.0-rc.1"
  - name: acme.fern
    version: ">=1.0.0"
  - name: https://forge.test/acme/tool.git
    type: git
    version: 1.0.0
`

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        name: 'requirements.yml',
        text: REQUIREMENTS,
        found: ['acme.leaf 1.10.0', 'acme.moss 2.0.0-rc.1'],
        elsewhere: ['acme.web', 'https://forge.test/acme/tool.git'],
        unchecked: ['acme.any', 'acme.fern'],
      },
    ],
    refused: [
      ['requirements.yml', 'dependencies: []'],
      ['requirements.yml', 'collections: acme.leaf'],
      ['requirements.yml', 'collections: [{version: 1.0.0}]'],
    ],
  }
}
