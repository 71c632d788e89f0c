/** The database of rpm, which keeps the header of each installed package. */
import type { InstalledFile, InstalledPackage } from '../../protocol/format/installed.js'
import { headersInBerkeley, headersInNdb, headersInSqlite } from './database.js'
import { RpmHeader } from './header.js'
import { Tag } from './package.js'
import { versionOf } from './version.js'

const LARGEST = 256 * 1024 * 1024

export const installed: readonly InstalledFile[] = [
  database('rpmdb\\.sqlite', headersInSqlite),
  database('Packages\\.db', headersInNdb),
  database('Packages', headersInBerkeley),
  {
    path: pathOf('rpmdb\\.sqlite-wal'),
    bytes: 1,
    read: (content, _, report) => {
      if (content.length > 0) report('has changes to the database of rpm, which are not read')
      return []
    },
  },
]

function pathOf(name: string): RegExp {
  return new RegExp(`^(?:var/lib|usr/lib/sysimage|usr/share)/rpm/${name}$`)
}

function database(name: string, headersIn: (file: Buffer) => Iterable<Buffer>): InstalledFile {
  return {
    path: pathOf(name),
    bytes: LARGEST,
    isWhole: true,
    read: (content) => (content.length === 0 ? [] : Array.from(headersIn(content), packageIn).flat()),
  }
}

/** A stored header begins with the number of its tags and the size of their values. Keys are stored as packages without an architecture. */
function packageIn(stored: Buffer): InstalledPackage[] {
  const header = new RpmHeader(stored.subarray(8), { index: stored.readUInt32BE(0) * 16 })
  const arch = header.text(Tag.Arch)
  if (arch === '') return []
  const [version, release] = [header.text(Tag.Version), header.text(Tag.Release)]
  return [
    {
      package: header.text(Tag.Name),
      version: versionOf({ epoch: header.number(Tag.Epoch) ?? 0, version, release, arch }),
      meta: JSON.stringify({ sourceRpm: header.text(Tag.SourceRpm) }),
      licences: [header.text(Tag.Licence)],
      supplier: header.text(Tag.Vendor) || header.text(Tag.Packager),
    },
  ]
}
