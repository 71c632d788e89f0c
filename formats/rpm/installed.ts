/** The database of rpm, which keeps the header of each installed package; and packed packages. */
import type { InstalledFile, InstalledPackage } from '../../protocol/format/installed.js'
import { headersInBerkeley, headersInNdb, headersInSqlite, type StoredHeaders } from './database.js'
import { headerSize, INTRO_BYTES, RpmHeader } from './header.js'
import { Tag } from './package.js'
import { versionOf } from './version.js'

const LEAD_BYTES = 96
const LARGEST = 256 * 1024 * 1024
/** The number of tags that rpm accepts. */
const MOST_TAGS = 0xffff

export const installed: readonly InstalledFile[] = [
  database('rpmdb\\.sqlite', headersInSqlite),
  database('Packages\\.db', headersInNdb),
  database('Packages', headersInBerkeley),
  {
    path: /^var\/lib\/rpmmanifest\/container-manifest-2$/,
    bytes: 4 * 1024 * 1024,
    isWhole: true,
    read: listedPackages,
  },
  { path: /(?<!\.src)\.rpm$/, bytes: 16 * 1024 * 1024, read: packedPackage },
  {
    path: pathOf('rpmdb\\.sqlite-wal'),
    bytes: 1,
    read: (content, _, report) => {
      if (content.length > 0) report('has changes to the database of rpm, which are not read')
      return []
    },
  },
]

/** A package's file begins with a lead, a signature and its header. The stored form of a header lacks the first eight bytes. */
function packedPackage(content: Buffer): (InstalledPackage | undefined)[] {
  if (content.toString('hex', 0, 4) !== 'edabeedb') return []
  const signature = headerSize(content.subarray(LEAD_BYTES, LEAD_BYTES + INTRO_BYTES)).all
  return [packageIn(content.subarray(LEAD_BYTES + INTRO_BYTES + Math.ceil(signature / 8) * 8 + 8))]
}

/** The distroless images of Azure Linux have no database, only a line for each package with fields between tabs. */
function* listedPackages(content: Buffer): Iterable<InstalledPackage | undefined> {
  for (const [line] of String(content).matchAll(/[^\n]+/g)) {
    const [name = '', label = '', , , supplier, , , arch = '', epoch, sourceRpm] = line.split('\t', 10)
    if (sourceRpm === undefined) throw new RangeError('A line has too few fields')
    const [version = '', release = ''] = label.split('-', 2)
    const meta = JSON.stringify({ sourceRpm })
    yield { package: name, version: versionOf({ epoch: Number(epoch) || 0, version, release, arch }), meta, supplier }
  }
}

function pathOf(name: string): RegExp {
  return new RegExp(`^(?:var/lib|usr/lib/sysimage|usr/share)/rpm/${name}$`)
}

function database(name: string, headersIn: (file: Buffer) => StoredHeaders): InstalledFile {
  return {
    path: pathOf(name),
    bytes: LARGEST,
    isWhole: true,
    *read(content) {
      if (content.length === 0) return
      let left = content.length
      for (const header of headersIn(content)) {
        left -= header?.length ?? 0
        if (left < 0) throw new RangeError('The headers overlap')
        yield header && packageIn(header)
      }
    },
  }
}

/** A stored header begins with the number of its tags and the size of their values. Keys are stored as packages without an architecture. */
function packageIn(stored: Buffer): InstalledPackage | undefined {
  const tags = stored.readUInt32BE(0)
  if (tags > MOST_TAGS) throw new RangeError('A header has too many tags')
  const header = new RpmHeader(stored.subarray(8), { index: tags * 16 })
  const arch = header.text(Tag.Arch)
  if (arch === '') return undefined
  const [version, release] = [header.text(Tag.Version), header.text(Tag.Release)]
  return {
    package: header.text(Tag.Name),
    version: versionOf({ epoch: header.number(Tag.Epoch) ?? 0, version, release, arch }),
    meta: JSON.stringify({ sourceRpm: header.text(Tag.SourceRpm).slice(0, 1000) }),
    licences: [header.text(Tag.Licence)],
    supplier: header.text(Tag.Vendor) || header.text(Tag.Packager),
  }
}
