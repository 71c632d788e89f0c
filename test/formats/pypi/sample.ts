/** The sample package of PyPI, and how each route is asked for it. */
import { FORM_TYPE, uploadForm, wheel } from '../../support/python-package.js'
import { post, put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [post('/legacy/', uploadForm(wheel({ name, version: '1.0.0' })), { 'content-type': FORM_TYPE })],
  file: (name) => `/${name}/1.0.0/${name}-1.0.0-py3-none-any.whl`,
  label: (name) => `${name} 1.0.0`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({ name, id: 'TEST-1', version: '1.0.0', file: `${name}-1.0.0-py3-none-any.whl` }),
  traits: {
    'GET /simple/': { need: 'list' },
    'POST /v1/query': { need: 'read' },
    'POST /v1/querybatch': { need: 'read' },
    'DELETE /pypi/:name/:version/yank': { need: 'write' },
    'GET /_/oidc/audience': { open: "says what a job's token is to be made for" },
    'POST /_/oidc/mint-token': { open: 'makes a job known by its token' },
    'POST /': { open: 'the handler asks when the form has named the project', takesSample: true },
    'POST /legacy': { open: 'the handler asks when the form has named the project', takesSample: true },
    'POST /legacy/': { open: 'the handler asks when the form has named the project', takesSample: true },
    'GET /': { empty: 'it names no project' },
    'GET /v1/vulns/:id': { empty: 'no upstream and no advisory tells vulnerabilities' },
    'GET /integrity/:name/:version/:file/provenance': { empty: 'the sample has no attestations' },
  },
  amendments: (name) => [put(`/pypi/${name}/1.0.0/yank`, '', { 'content-type': 'application/json' })],
}
