/** What the shared tests need to know about NuGet. */

import { built } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { nugetRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { nugetScript } from './script.js'

const RESOURCES = '{"resources":[{"@id":"http://registry.test/all/","@type":"RegistrationsBaseUrl"}]}'

export const nugetKit: FormatKit = {
  format: 'nuget',
  script: nugetScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: nugetRows,
  readers,
  lockFiles,
  client: (url) => ({
    client: built('nuget-5'),
    runs: [['install', 'moss', '-Source', `${url}/v3/index.json`, '-OutputDirectory', 'out', '-NonInteractive']],
    leaves: 'out/moss.1.0.0/moss.1.0.0.nupkg',
  }),
  upstream: {
    probe: { path: 'index.json', content: RESOURCES, isRequired: true },
    entryDocuments(url) {
      const types = ['PackageBaseAddress/3.0.0', 'RegistrationsBaseUrl/3.6.0', 'SearchQueryService']
      const resources = types.map((type) => ({ '@id': `${url}${type.split('/')[0]}/`, '@type': type }))
      return { '/index.json': JSON.stringify({ version: '3.0.0', resources }) }
    },
    indirectRequests: (name) => [
      `/v3/search?q=packageid:${name.toUpperCase()}`,
      `/v3/search?q=${name}.1.0.0.nupkg`,
      `/v3/autocomplete?id=${name}`,
    ],
  },
  advisoryRanges: [
    {
      ecosystem: 'NuGet',
      events: 'introduced:1.0 fixed:1.0.0.5',
      affected: ['1.0.0.4'],
      clear: ['1.0.0-beta', '1.0.1'],
    },
  ],
}
