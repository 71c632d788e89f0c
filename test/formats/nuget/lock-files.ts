/** The lock files of NuGet. */
import type { LockFileCases } from '../kit-parts/lock-files.js'

const BASE64 = `${'A'.repeat(86)}==`

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        what: 'packages for several frameworks, and projects',
        name: 'packages.lock.json',
        text: JSON.stringify({
          version: 1,
          dependencies: {
            '.NETCoreApp,Version=v3.1': {
              'Some.Package': { type: 'Direct', requested: '[1.0.0, )', resolved: '1.0.0', contentHash: 'AAAA' },
              own: { type: 'Project', dependencies: { Other: '2.0.0' } },
            },
            '.NETStandard,Version=v2.0': {
              'Some.Package': { type: 'Direct', requested: '[1.0.0, )', resolved: '1.0.0', contentHash: 'AAAA' },
              Other: { type: 'Transitive', resolved: '2.0.0-Beta' },
            },
          },
        }),
        found: ['other 2.0.0-beta', 'some.package 1.0.0 sha512:000000 nuget:AAAA'],
      },
      {
        what: 'an entry without a version',
        name: 'packages.lock.json',
        text: JSON.stringify({ dependencies: { net45: { a: { type: 'Direct' } } } }),
        found: [],
        unchecked: ['a'],
      },
      {
        name: 'packages.lock.json',
        text: JSON.stringify({
          version: 1,
          dependencies: {
            'net8.0': { Leaf: { type: 'Direct', resolved: '1.0.0', contentHash: BASE64 }, App: { type: 'Project' } },
          },
        }),
        found: ['leaf 1.0.0 sha512:000000 nuget:AAAAAA'],
      },
    ],
    refused: [['packages.lock.json', '{}']],
  }
}
