/** The sample package of RPM, and how each route is asked for it. */
import { rpmPackage } from '../../support/rpm-package.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put(`/Packages/${name}-1.0-1.noarch.rpm`, rpmPackage({ name }))],
  file: (name) => `/Packages/${name}-1.0-1.noarch.rpm`,
  prefix: 'Packages/',
  sharesFolder: true,
  label: (name) => `${name} 1.0-1.noarch`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({
    path: `Packages/${name}-1.0-1.noarch.rpm`,
    file: name === 'absent' ? 'comps.xml' : 'repomd.xml',
  }),
  traits: {
    'POST /upload': { open: 'the handler asks when the body has named the package', takesSample: true },
    'PUT /upload': { open: 'the handler asks when the body has named the package', takesSample: true },
  },
}
