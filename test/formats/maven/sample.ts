/** The sample package of Maven, and how each route is asked for it. */
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put(`/com/example/${name}/1.0.0/${name}-1.0.0.jar`, `a ${name}`)],
  file: (name) => `/com/example/${name}/1.0.0/${name}-1.0.0.jar`,
  prefix: 'com/example/',
  label: (name) => `com.example:${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({ path: `com/example/${name}/1.0.0/${name}-1.0.0.jar` }),
}
