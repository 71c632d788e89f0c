/** The readers of RPM, with valid inputs for the fuzzer. */

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { walkArchive } from '../../../formats/contents/walk.js'
import { readOffer as readRpmOffer } from '../../../formats/rpm/offer.js'
import { RpmReader } from '../../../formats/rpm/reader.js'
import { parseRepomd } from '../../../formats/rpm/upstream.js'
import { missing, program } from '../../clients/client.js'
import { installedFile, readFacts, readPackage, SUM, VISITOR } from '../../fuzz/format-targets.js'
import { type FuzzTarget, NEVER, ofBytes, streamOf } from '../../fuzz/target.js'
import { bytesOf } from '../../support/go-module.js'
import { berkeleyOf, ndbOf, sqliteStatements, storedHeader } from '../../support/installed-files.js'
import { assembled, cpioEntry, rpmHeader, rpmPackage } from '../../support/rpm-package.js'

const RPM_ENTRY = `<package type="rpm"><name>leaf</name><arch>noarch</arch><version epoch="1" ver="1.0" rel="1"/>
<checksum type="sha256">${SUM}</checksum><time file="1700000000"/><location href="leaf.rpm"/><format><rpm:license>MIT</rpm:license>
<rpm:requires><rpm:entry name="moss" flags="GE" ver="1"/></rpm:requires><file>/a</file></format></package>`

/** SQLite itself writes the sample. */
function sqliteDatabase(headers: Buffer[]): FuzzTarget {
  const path = 'var/lib/rpm/rpmdb.sqlite'
  const sqlite = program('sqlite3')
  if (!sqlite.command) return { ...installedFile(path), ...missing(sqlite) }
  const folder = mkdtempSync(join(tmpdir(), 'cairn-fuzz-'))
  try {
    execFileSync(sqlite.name, ['rpmdb'], { cwd: folder, input: sqliteStatements([...headers, ...headers]) })
    return installedFile(path, readFileSync(join(folder, 'rpmdb')))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

export function readers(): FuzzTarget[] {
  const rpm = rpmPackage({ name: 'leaf', epoch: 1, licence: 'MIT' })
  const header = rpmHeader([
    ...(['leaf', '1.0', '1'] as const).map((text, at) => [1000 + at, [text]] as const),
    [1022, ['noarch']],
    [1030, [0o100644]],
    [1048, [8]],
    [1049, ['moss']],
    [1050, ['1:2-3']],
    [1080, [1_700_000_000]],
    [1081, ['A <a@example.test>']],
    [1082, ['- changed']],
    [1116, [0]],
    [1117, ['leaf']],
    [1118, ['/usr/bin/']],
  ])
  const headers = [storedHeader('leaf', 0), storedHeader('moss', 5000)]
  return [
    ofBytes(
      'the contents of RPM packages',
      (input) => walkArchive(bytesOf(assembled(input, cpioEntry('TRAILER!!!', ''))), 'a.rpm', VISITOR, NEVER),
      header,
    ),
    ofBytes('RPM packages', (input) => readPackage(new RpmReader(streamOf(input))), rpm),
    ofBytes('RPM headers', (input) => readPackage(new RpmReader(streamOf(assembled(input)))), header),
    ofBytes(
      'repomd.xml',
      (input) => parseRepomd('repodata/repomd.xml', input),
      `<repomd><data type="primary"><checksum type="sha256">${SUM}</checksum><location href="repodata/primary.xml.gz"/><size>1</size></data></repomd>`,
    ),
    ofBytes('RPM lists', (input) => readFacts('rpm', 'leaf', readRpmOffer(input)), RPM_ENTRY),
    installedFile('var/lib/rpm/Packages', berkeleyOf(headers)),
    installedFile('var/lib/rpm/Packages.db', ndbOf(headers)),
    sqliteDatabase(headers),
    installedFile(
      'var/lib/rpmmanifest/container-manifest-2',
      'leaf\t1.0-1\t1\t1\tAcme\t2\t45\tx86_64\t2\tleaf-1.0-1.src.rpm\n',
    ),
  ]
}
