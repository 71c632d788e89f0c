/** apt at Debian's archive. The packages are downloaded but not installed, so none of their scripts runs. */
import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { compare } from '../comparing/compare.js'
import { publicUpstream } from '../comparing/public-upstream.js'
import { APT_CACHE, APT_GET, apt, configureApt, trustKey } from './apt.js'
import { REAL_PACKAGES } from './real-packages.js'

const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg'
const NAMES = REAL_PACKAGES.join(' ')
/** These have an epoch, a signature of the original sources, several archives of them, or no revision. */
const SOURCES = 'hello zlib hostname libsigc++-2.0 node-debug'

compare({
  format: 'debian',
  title: `apt uses ${REAL_PACKAGES.length} real packages`,
  clients: [APT_GET, APT_CACHE],
  ...publicUpstream('debian'),
  // A block makes the virtual repository write the list anew.
  virtual: { blocked: [{ name: '0ad-data', reason: 'Too large' }] },
  steps: [
    {
      title: 'apt finds the same entry for each package',
      run: async (machine) => {
        await configureApt(machine, ['deb URL bookworm main', 'deb-src URL bookworm main'])
        await machine.write({ 'root/etc/apt/trusted.gpg.d/debian.gpg': await readFile(KEYRING) })
        await trustKey(machine)
        // The first reader of a long list gets the upstream's own.
        for (const _ of [1, 2]) await apt(machine, 'apt-get update')
        await apt(machine, `apt-cache show ${NAMES}`, { isListing: true })
      },
      files: [],
    },
    {
      title: 'apt downloads each package, and some sources',
      run: async (machine) => {
        await apt(machine, `apt-get download ${NAMES}`)
        await apt(machine, `apt-get source --download-only ${SOURCES}`)
        const packages = (await readdir(machine.project)).filter((file) => file.endsWith('.deb'))
        if (machine.isDirect) assert.equal(packages.length, REAL_PACKAGES.length)
      },
      files: ['.'],
      unsteady: /^\.\/root\//,
    },
  ],
})
