/** The readers of Maven, with valid inputs for the fuzzer. */

import { parseArtifact } from '../../../formats/maven/layout.js'
import { parsePom, readProject } from '../../../formats/maven/pom.js'
import { modelOf } from '../../../formats/maven/pom-model.js'
import { installedFile, listing, searchedFile } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes, ofText } from '../../fuzz/target.js'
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
    listing('maven', 'g:a', [
      '<metadata><versioning><release>1.0</release><versions><version>1.0</version></versions><lastUpdated>20260101000000</lastUpdated></versioning></metadata>',
    ]),
    searchedFile('a-1.0.jar', jar, zip([{ name: 'lib/b-1.0.jar', content: jar, stored: true }])),
    installedFile('META-INF/maven/g/a/pom.properties', 'version=1.0\n'),
  ]
}
