/** The readers of Maven, with valid inputs for the fuzzer. */

import { parseFolderPage, parseIvyFacts } from '../../../formats/maven/ivy.reader.js'
import { parseArtifact } from '../../../formats/maven/layout.js'
import { ownerOf } from '../../../formats/maven/mirrored-path.js'
import { parsePom, readProject } from '../../../formats/maven/pom.js'
import { modelOf } from '../../../formats/maven/pom-model.js'
import { installedFile, listing, searchedFile } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes, ofText } from '../../fuzz/target.js'
import { ivyDescriptor } from '../../support/maven-site.js'
import { zip } from '../../support/zip-writer.js'

const POM = `<project><parent><groupId>g</groupId><artifactId>p</artifactId><version>1</version></parent><artifactId>a</artifactId>
<version>\${v}</version><properties><v>\${w}</v><w>1.0</w></properties><licenses><license><name>MIT</name></license></licenses>
<dependencies><dependency><groupId>g</groupId><artifactId>b</artifactId><version>[1,2)</version></dependency></dependencies></project>`

export function readers(): FuzzTarget[] {
  const jar = zip([
    { name: 'META-INF/MANIFEST.MF', content: 'Implementation-Version: 1.0\n', stored: true },
    { name: 'META-INF/maven/g/a/pom.properties', content: 'groupId=g\nartifactId=a\nversion=1.0\n' },
  ])
  return [
    ofBytes('stored POMs', (input) => modelOf(readProject(input)), POM),
    ofBytes('POMs', (input) => parsePom(input, parseArtifact('g/a/1.0/a-1.0.pom')), POM),
    ofText('Maven paths', parseArtifact, 'g/h/a/1.0-SNAPSHOT/a-1.0-20260101.120000-1-sources.tar.gz'),
    ofText('paths of upstreams', ownerOf, 'g.h/a/scala_2.12/sbt_1.0/1-SNAPSHOT/jars/a.jar', 'g/a/a-1.0-sources.jar'),
    ofBytes("Ivy's descriptors", parseIvyFacts, ivyDescriptor('g:a:1', { licence: 'MIT', needs: ['g:b:1.+'] })),
    ofBytes(
      'pages of folders',
      (input) => parseFolderPage(input, 'http://up.test/g/a/'),
      '<a href="/g/a/1%2B2/">1</a>',
    ),
    listing('maven', 'g:a', [
      '<metadata><versioning><release>1.0</release><versions><version>1.0</version></versions><lastUpdated>20260101000000</lastUpdated></versioning></metadata>',
    ]),
    searchedFile('a-1.0.jar', jar, zip([{ name: 'lib/b-1.0.jar', content: jar, stored: true }])),
    installedFile('META-INF/maven/g/a/pom.properties', 'version=1.0\n'),
  ]
}
