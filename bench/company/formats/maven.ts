/** A version as `mvn deploy` leaves it: a jar, and then its POM. */
import { writeEntry } from '../../../formats/maven/entry.js'
import { parseArtifact } from '../../../formats/maven/layout.js'
import { parsePom } from '../../../formats/maven/pom.js'
import { zip } from '../../../test/support/zip-writer.js'
import type { PlannedVersion } from '../plan.js'
import { DESCRIPTION, filler, sourceUrlOf, type VersionMaker } from './maker.js'

const HASHES = ['md5', 'sha1', 'sha512'] as const

export const mavenMaker: VersionMaker = {
  documentPath: ({ repository, name }) => `/repository/${repository.key}/${folderOf(name)}/maven-metadata.xml`,
  filePath: ({ repository, name }, version) => `/repository/${repository.key}/${stemOf(name, version)}.jar`,

  async publish(planned, store) {
    const { package: about, version, publishedAt } = planned
    const stem = stemOf(about.name, version)
    const jarBytes = zip([
      { name: 'META-INF/MANIFEST.MF', content: 'Manifest-Version: 1.0\r\n\r\n', stored: true },
      { name: 'data.txt', content: filler(planned, 700), stored: true },
    ])
    const pomBytes = Buffer.from(pomText(planned))
    const [jar, pom] = await Promise.all([store(jarBytes, HASHES), store(pomBytes, HASHES)])
    const key = { package: about.name, version }
    const first = writeEntry({ base: version, packaging: undefined })
    const described = { base: version, ...parsePom(pomBytes, parseArtifact(`${stem}.pom`)), isEarly: false }
    return [
      { kind: 'publish', manifest: { ...key, files: [{ path: `${stem}.jar`, ...jar }], meta: first, publishedAt } },
      { kind: 'add', ...key, files: [{ path: `${stem}.pom`, ...pom }] },
      { kind: 'amend', ...key, meta: writeEntry(described, first) },
    ]
  },
}

function folderOf(name: string): string {
  return name.replace(/[.:]/g, '/')
}

/** The path of a version's files without their extension. */
function stemOf(name: string, version: string): string {
  return `${folderOf(name)}/${version}/${name.split(':')[1]}-${version}`
}

function coordinates(name: string, version: string): string {
  const [group, artifact] = name.split(':')
  return `<groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`
}

function pomText({ package: about, version }: PlannedVersion): string {
  return `<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  ${coordinates(about.name, version)}
  <description>${DESCRIPTION}</description>
  <url>${sourceUrlOf(about)}</url>
  <licenses><license><name>Apache-2.0</name></license></licenses>
  <dependencies>
    ${about.dependencies.map((name) => `<dependency>${coordinates(name, '1.0.0')}</dependency>`).join('\n    ')}
    <dependency>${coordinates('junit:junit', '4.13.2')}<scope>test</scope></dependency>
  </dependencies>
</project>
`
}
