/** The sample package of Go, and how each route is asked for it. */
import { moduleUrl, moduleZip } from '../../support/go-module.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => {
    const module = `example.com/${name}`
    return [put(moduleUrl(module, 'v1.0.0.zip'), moduleZip({ module, version: 'v1.0.0' }))]
  },
  file: (name) => `/example.com/${name}/@v/v1.0.0.zip`,
  prefix: 'example.com/',
  label: (name) => `example.com/${name} v1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({ module: `example.com/${name}`, file: 'v1.0.0.zip' }),
}
