/** The sample package of generic files, and how each route is asked for it. */
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put(`/${name}/file.txt`, `a ${name}`)],
  file: (name) => `/${name}/file.txt`,
  label: (name) => `${name}/file.txt`,
}

export const routes: RouteFacts = {
  parameters: (path) => ({ path: `${path}/file.txt` }),
  traits: {
    'GET /-/uploads/:path*': { need: 'write' },
  },
}
