/** micromamba and pixi at conda-forge. The packages are unpacked but not installed, so none of their scripts runs. */
import assert from 'node:assert/strict'
import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { parseEnding } from '../../../formats/conda/name.js'
import { compare } from '../comparing/compare.js'
import { publicUpstream } from '../comparing/public-upstream.js'
import { MICROMAMBA, PIXI, pixiProject, runConda } from './clients.js'
import { REAL_PACKAGES } from './real-packages.js'

const { SSL_CERT_FILE: certificates } = process.env
const variables = certificates ? { SSL_CERT_FILE: certificates, MAMBA_SSL_VERIFY: certificates } : {}
const BUILDS = REAL_PACKAGES.map((path) => parseEnding(path) ?? assert.fail(path))
/** These tell where micromamba has read a record: its channel, and the spaces between features, which only shards keep. */
const OF_SOURCE = /^ *"channel": .*\n|(?<="track_features": "[\w ,-]{1,200})[ ,]/gm

compare({
  format: 'conda',
  title: `micromamba and pixi use ${BUILDS.length} real packages`,
  clients: [MICROMAMBA, PIXI],
  ...publicUpstream('conda'),
  steps: [
    {
      title: 'micromamba finds the same record for each package',
      run: async (machine) => {
        for (const subdir of new Set(BUILDS.map((build) => build.subdir))) {
          const here = BUILDS.filter((build) => build.subdir === subdir)
          const specs = here.map(({ name, version, build }) => `${name}[version="==${version}",build="${build}"]`)
          const args = ['search', '--json', '--platform', subdir, ...specs]
          const { stdout } = await runConda(machine, MICROMAMBA, args, {
            variables,
            isListing: true,
            unsteady: OF_SOURCE,
          })
          for (const { name, version, build } of here) assert.ok(stdout.includes(`"${name}-${version}-${build}.`), name)
        }
      },
      files: [],
    },
    {
      title: 'pixi locks a large environment',
      run: async (machine) => {
        const dependencies = { jupyterlab: '*', pandas: '*', 'scikit-learn': '*', 'r-base': '*' }
        await machine.write({ 'pixi.toml': pixiProject(machine.url, ['linux-64'], dependencies) })
        await runConda(machine, PIXI, ['lock'], { variables })
      },
      files: ['pixi.lock'],
    },
    {
      title: 'micromamba downloads and unpacks each package of an explicit list',
      run: async (machine, { url }) => {
        // Packages name the channel from which they were built.
        machine.mask(url.slice(0, -1), '<registry>')
        machine.mask(url.slice(0, -1).replace(/^\w+:\/\//, ''), '<registry>')
        await machine.write({
          'explicit.txt': ['@EXPLICIT', ...REAL_PACKAGES.map((path) => machine.url + path)].join('\n'),
        })
        const args = ['create', '--yes', '--download-only', '--prefix', './unused', '--file', 'explicit.txt']
        await runConda(machine, MICROMAMBA, args, { variables })
        const { protocol, host, pathname } = new URL(machine.url)
        const cache = join(
          machine.home,
          'packages-of-micromamba',
          protocol.slice(0, -1),
          host.replace(':', '_'),
          pathname,
        )
        await rename(cache, join(machine.project, 'unpacked'))
      },
      files: ['unpacked'],
      unsteady: /\/(?:urls\.txt|repodata_record\.json)$/,
    },
  ],
})
