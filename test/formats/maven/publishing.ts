/** Publishes to Maven repositories whose results the shared tests check. */

import { createHash } from 'node:crypto'
import { zip } from '../../support/zip-writer.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

const POM = `<project><parent><groupId>org.acme</groupId><artifactId>all</artifactId><version>3</version></parent>
  <artifactId>tool</artifactId><version>1.0</version><description>A
  tool</description><url>https://acme.test/tool</url>
  <properties><guava.version>33.0</guava.version></properties>
  <licenses><license><name>Apache-2.0</name></license></licenses>
  <scm><connection>scm:git:git://code.test/acme/tool.git</connection></scm>
  <dependencies>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>\${guava.version}</version></dependency>
    <dependency><groupId>\${project.groupId}</groupId><artifactId>base</artifactId><version>\${managed}</version></dependency>
    <dependency><groupId>junit</groupId><artifactId>junit</artifactId><version>4</version><scope>test</scope></dependency>
  </dependencies></project>`

const pom = (more = '') =>
  `<project><modelVersion>4.0.0</modelVersion><groupId>com.example</groupId><artifactId>lib</artifactId><version>1.0</version>${more}</project>`

const jar = (content: string) => zip([{ name: 'A.class', content }])
const MAVEN = '/com/example/lib/1.0/lib-1.0'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [put('/org/acme/tool/1.0/tool-1.0.jar', 'a jar'), put('/org/acme/tool/1.0/tool-1.0.pom', POM)],
    package: 'org.acme:tool',
    version: '1.0',
    facts: {
      description: 'A tool',
      licence: 'Apache-2.0',
      links: {
        homepage: 'https://acme.test/tool',
        source: 'https://code.test/acme/tool',
        issues: null,
        documentation: null,
      },
      dependencies: [
        { name: 'com.google.guava:guava', range: '33.0', kind: 'runtime' },
        { name: 'org.acme:base', range: '', kind: 'runtime' },
        { name: 'junit:junit', range: '4', kind: 'development' },
      ],
    },
  }),
  crowd: {
    publish: (name, i) => {
      const coordinates = `<groupId>org.acme</groupId><artifactId>${name}</artifactId><version>1.${i}</version>`
      const versions = `<versioning><versions><version>1.${i}</version></versions></versioning>`
      const stem = `/org/acme/${name}/1.${i}/${name}-1.${i}`
      return [
        put(`${stem}.pom`, `<project><modelVersion>4.0.0</modelVersion>${coordinates}</project>`),
        put(`${stem}.jar`, `jar ${i}`),
        put(`/org/acme/${name}/1.0-SNAPSHOT/${name}-1.0-SNAPSHOT-arch${i}.jar`, `snapshot ${i}`),
        put(`/org/acme/${name}/maven-metadata.xml`, `<metadata>${versions}</metadata>`),
      ]
    },
    list: (name, read) => read(`/org/acme/${name}/maven-metadata.xml`),
    listed: () => /<version>1\.\d+</g,
  },
  returning() {
    const pom =
      '<project><modelVersion>4.0.0</modelVersion><groupId>org.acme</groupId><artifactId>returning</artifactId><version>1.0</version></project>'
    return {
      publish: (body) => [
        put('/org/acme/returning/1.0/returning-1.0.jar', body),
        put('/org/acme/returning/1.0/returning-1.0.pom', pom),
      ],
      own: zip([{ name: 'own.txt', content: 'own' }]),
      other: zip([{ name: 'other.txt', content: 'other' }]),
      remove: async () => ({ method: 'DELETE', path: '/org/acme/returning/1.0/' }),
      file: '/org/acme/returning/1.0/returning-1.0.jar',
      list: '/org/acme/returning/maven-metadata.xml',
      listed: /<version>1\.0<\/version>/g,
    }
  },
  bundling: (content) => ({
    publish: [put('/com/example/moss/1.0.0/moss-1.0.0.zip', zip([{ name: 'bundle.tar', content }]))],
    package: 'com.example:moss',
    version: '1.0.0',
  }),
  bareFiles() {
    const mavenJar = zip([
      { name: 'META-INF/maven/com.example/built/pom.xml', content: pom().replace('>lib<', '>built<') },
      { name: 'A.class', content: 'a' },
    ])
    return {
      accepted: [
        {
          what: 'a POM',
          name: 'pom.pom',
          bytes: Buffer.from(pom()),
          published: ['com.example:lib 1.0'],
          at: `${MAVEN}.pom`,
        },
        {
          what: 'a jar with coordinates',
          name: 'lib-1.0.jar',
          bytes: jar('a'),
          fields: { coordinates: 'com.example:lib:1.0' },
          published: ['com.example:lib 1.0'],
          at: `${MAVEN}.jar`,
        },
        {
          what: 'a classifier',
          name: 'lib-1.0-sources.jar',
          bytes: jar('b'),
          fields: { coordinates: 'com.example:lib:1.0' },
          published: ['com.example:lib 1.0'],
          at: `${MAVEN}-sources.jar`,
        },
        {
          what: 'a jar that Maven built',
          name: 'built-1.0.jar',
          bytes: mavenJar,
          published: ['com.example:built 1.0'],
          at: '/com/example/built/1.0/built-1.0.pom',
          contains: '>built<',
        },
        {
          what: 'a file without a POM',
          name: 'tool.war',
          bytes: jar('c'),
          fields: { coordinates: 'com.example:tool:2-SNAPSHOT' },
          published: ['com.example:tool 2-SNAPSHOT'],
          at: '/com/example/tool/2-SNAPSHOT/tool-2-SNAPSHOT.pom',
          contains: '<packaging>war</packaging>',
        },
        {
          what: 'a bundle',
          name: 'bundle.zip',
          published: ['com.example:lib 3'],
          bytes: zip([
            { name: 'com/example/lib/3/lib-3.jar.md5', content: createHash('md5').update(jar('d')).digest('hex') },
            { name: 'com/example/lib/3/lib-3.jar', content: jar('d') },
            { name: 'com/example/lib/3/lib-3.pom', content: pom().replace('>1.0<', '>3<') },
          ]),
          at: '/com/example/lib/maven-metadata.xml',
          contains: '<release>3</release>',
        },
      ],
      refused: [
        { what: 'a jar without coordinates', name: 'a.jar', bytes: jar('x'), reason: /enter them, or upload its POM/ },
      ],
    }
  },
}
