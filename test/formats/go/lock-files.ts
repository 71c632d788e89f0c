/** The lock files of Go. */
import { type LockFileCases, writtenByTool } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        ...writtenByTool('go', 'go.sum'),
        found: [
          'example.test/BurntSushi/toml v1.2.1 zip h1:9F2/+D mod h1:CxXYIN',
          'example.test/pkg/errors v0.9.1 zip h1:FEBLx1 mod h1:bwawxf',
        ],
      },
      {
        name: 'go.sum',
        text: `example.test/leaf v1.0.0 h1:${'A'.repeat(43)}=\nexample.test/leaf v1.0.0/go.mod h1:${'A'.repeat(43)}=\n`,
        found: ['example.test/leaf v1.0.0 zip h1:AAAAAA mod h1:AAAAAA'],
      },
      {
        name: 'go.work.sum',
        text: `example.test/leaf v1.0.0/go.mod h1:${'A'.repeat(43)}=\n`,
        found: ['example.test/leaf v1.0.0 mod h1:AAAAAA'],
      },
      {
        name: 'go.mod',
        text: 'module example.test/app\n\ngo 1.24\n\ntoolchain go1.25.3 // for the new vet\n',
        platform: 'windows/arm64',
        found: ['golang.org/toolchain v0.0.1-go1.25.3.windows-arm64 zip mod'],
      },
    ],
    refused: [
      ['go.sum', 'not a sum'],
      ['go.mod', 'not a module'],
    ],
  }
}
