/** The readers of NuGet, with valid inputs for the fuzzer. */

import { readArchive } from '../../../formats/nuget/archive.js'
import { parseNuspec } from '../../../formats/nuget/nuspec.js'
import { normalRange } from '../../../formats/nuget/range.js'
import { readResources } from '../../../formats/nuget/resources.js'
import { parseFilter } from '../../../formats/nuget/v2/filter.js'
import { AT, BASE, installedFile, listing, sourceWith } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes, ofText } from '../../fuzz/target.js'
import { bytesOf } from '../../support/go-module.js'
import { feedOf } from '../../support/nuget-feed.js'
import { nuspecOf, packageOf } from '../../support/nuget-package.js'

const SERVICE_INDEX = JSON.stringify({
  version: '3.0.0',
  resources: [
    { '@id': `${BASE}r/`, '@type': 'RegistrationsBaseUrl/3.6.0' },
    { '@id': `${BASE}p/`, '@type': 'PackageBaseAddress/3.0.0' },
  ],
})

const NUGET = {
  id: 'Leaf',
  version: '1.0.0',
  published: AT,
  listed: true,
  authors: 'A',
  tags: ['a'],
  licenseExpression: 'MIT',
  dependencyGroups: [{ targetFramework: 'net8.0', dependencies: [{ id: 'Moss', range: '[1.0.0, )' }] }],
  deprecation: { reasons: ['Legacy'], alternatePackage: { id: 'Fern' } },
}

export function readers(): FuzzTarget[] {
  return [
    ofBytes('NuGet packages', (input) => readArchive(bytesOf(input)), packageOf({ id: 'Leaf', version: '1.0.0' })),
    ofBytes(
      '.nuspec files',
      parseNuspec,
      nuspecOf({ id: 'Leaf', version: '1.0.0', tags: 'a b', dependencies: { Moss: '[1.0,2)' } }),
    ),
    ofText('NuGet ranges', normalRange, '[1.0.0-a, 2.0)'),
    ofText(
      'OData filters',
      parseFilter,
      "not (tolower(Id) eq 'a''b') and (substringof('c',Tags) or IsLatestVersion eq true)",
    ),
    listing(
      'nuget',
      'leaf',
      [
        {
          items: [
            { '@id': `${BASE}page`, items: [{ catalogEntry: NUGET, packageContent: `${BASE}leaf.1.0.0.nupkg` }] },
          ],
        },
      ],
      sourceWith({ 'index.json': SERVICE_INDEX }),
    ),
    listing('nuget', 'leaf', [feedOf([{ id: 'Leaf', version: '1.0', dependencies: { Moss: '[1.0,2)' } }], BASE)]),
    ofBytes('NuGet service indexes', (input) => readResources(input, new URL(BASE)), SERVICE_INDEX),
    installedFile('app/packages.lock.json', '{"dependencies":{"net8.0":{"Leaf":{"resolved":"2.0.0"}}}}'),
    installedFile('leaf.nuspec', '<package><metadata><id>Leaf</id><version>1.0.0</version></metadata></package>'),
    installedFile('app/a.deps.json', '{"libraries":{"Leaf/1.0.0":{"type":"package"}}}'),
  ]
}
