/** The files that another registry offers in the tests of imports. */
import type { ImportCases } from '../kit-parts/imports.js'

const pom = (version: string) =>
  `<project><groupId>com.example</groupId><artifactId>lib</artifactId><version>${version}</version></project>`

export const imports: ImportCases = {
  files: () => [
    { path: 'com/example/lib/1.0/lib-1.0.jar', bytes: 'jar', properties: { team: 'a' } },
    { path: 'com/example/lib/1.0/lib-1.0.jar.asc', bytes: 'signature' },
    { path: 'com/example/lib/1.0/lib-1.0.jar.sha1', bytes: 'wrong' },
    { path: 'com/example/lib/1.0/lib-1.0.pom', bytes: pom('1.0') },
    { path: 'com/example/lib/1.1/lib-1.1.pom', bytes: pom('0.9') },
    { path: 'com/example/lib/1.2/lib-1.2.jar', bytes: 'without a POM' },
    { path: 'com/example/lib/1.3/lib-1.3.jar', bytes: 'a plugin that is no zip archive' },
    {
      path: 'com/example/lib/1.3/lib-1.3.pom',
      bytes: pom('1.3').replace('</project>', '<packaging>maven-plugin</packaging></project>'),
    },
    { path: 'com/example/lib/2-SNAPSHOT/lib-2-20190304.050607-3.pom', bytes: pom('2-SNAPSHOT') },
    { path: 'com/example/lib/maven-metadata.xml', bytes: '<metadata/>' },
  ],
  replaced: () => ({
    'com/example/lib/1.0/lib-1.0.jar': 'other',
    'com/example/lib/1.0/lib-1.0.pom': `${pom('1.0')}\n`,
  }),
  marked: () => ['com/example/lib/1.1/lib-1.1.pom', 'com/example/lib/1.3/lib-1.3.jar'],
}
