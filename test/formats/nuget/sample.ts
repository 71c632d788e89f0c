/** The sample package of NuGet, and how each route is asked for it. */
import { PUSH_TYPE, packageOf, pushForm } from '../../support/nuget-package.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => {
    const readme = { name: 'README.md', content: `a ${name}` }
    const bytes = packageOf({ id: name, version: '1.0.0', more: '<readme>README.md</readme>' }, [readme])
    return [put('/v3/publish/', pushForm(bytes), { 'content-type': PUSH_TYPE })]
  },
  file: (name) => `/${name}/1.0.0/${name}.1.0.0.nupkg`,
  label: (name) => `${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (id) => ({
    id,
    version: '1.0.0',
    file: `${id}.1.0.0.nupkg`,
    part: 'readme',
    registration: 'registration',
    leaf: '1.0.0.json',
    lower: '1.0.0',
    upper: '1.0.0',
    place: 'v3/publish',
    list: 'Search()',
    key: `Packages(Id='${id}',Version='1.0.0')`,
  }),
  traits: {
    ...Object.fromEntries(
      ['/v3/index.json', '/index.json', '/v2', '/v2/', '/', '/v2/$metadata', '/$metadata'].map((path) => [
        `GET ${path}`,
        { need: 'list', empty: 'it names no package' },
      ]),
    ),
    'GET /v3/search': { need: 'list' },
    'GET /v3/autocomplete': { need: 'list' },
    'GET /v2/FindPackagesById()': { need: 'list', query: (id) => `?id='${id}'` },
    'GET /v2/:list': { need: 'list' },
    'GET /FindPackagesById()': { need: 'list', query: (id) => `?id='${id}'` },
    'GET /:list': { need: 'list' },
    'GET /v2/package/:id': { empty: 'it redirects to the latest version' },
    'GET /package/:id': { empty: 'it redirects to the latest version' },
    // These two routes only unlist a version.
    'DELETE /:place/:id/:version': { need: 'write' },
    'DELETE /:id/:version': { need: 'write' },
    'PUT /': { open: 'the handler asks when the package has named itself', takesSample: true },
    'PUT /:place': { open: 'the handler asks when the package has named itself', takesSample: true },
    'GET /v3/vulnerabilities/index.json': { empty: 'no upstream and no advisory tells vulnerabilities' },
    'GET /v3/vulnerabilities/all.json': { empty: 'no upstream and no advisory tells vulnerabilities' },
  },
  amendments: (name) => [{ method: 'DELETE', path: `/${name}/1.0.0` }],
}
