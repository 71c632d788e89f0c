/** Maven at Maven Central. It reads the POMs with their parents and BOMs, and downloads the artifacts without their dependencies. */
import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { compare } from '../comparing/compare.js'
import { publicUpstream } from '../comparing/public-upstream.js'
import { copyWithMaven, MAVEN, MAVEN_NOTES } from './clients.js'
import { REAL_PACKAGES } from './real-packages.js'

compare({
  format: 'maven',
  title: `Maven uses ${REAL_PACKAGES.length} real packages`,
  clients: [MAVEN],
  ...publicUpstream('maven'),
  steps: [
    {
      title: 'it downloads the same files, with the same warnings',
      async run(machine, upstream) {
        // Some POMs name the upstream's address, which only the first machine would mask.
        const address = upstream.url.slice(0, -1)
        for (const spelling of [address, address.replace(/^https?:\/\//, '')]) machine.mask(spelling, '<registry>')
        const { code } = await copyWithMaven(machine, REAL_PACKAGES, { isTransitive: false })
        if (code === 0) assert.equal((await readdir(join(machine.project, 'out'))).length, REAL_PACKAGES.length)
      },
      files: ['out', 'repository'],
      unsteady: MAVEN_NOTES,
    },
  ],
})
