/** Publishes to PyPI repositories whose results the shared tests check. */

import { createHash } from 'node:crypto'
import { FORM_TYPE, metadataOf, sdist, uploadForm, wheel } from '../../support/python-package.js'
import { zip } from '../../support/zip-writer.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { post } from '../kit-parts/request.js'

const project = { name: 'returning', version: '1.0' }
const MOSS = { name: 'moss', version: '1.0.0' }
const python = { name: 'Left.Pad', version: '1.0' }
const sha256 = (bytes: string | Uint8Array) => createHash('sha256').update(bytes).digest('hex')

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [
      post(
        '/legacy/',
        uploadForm(
          wheel(
            { name: 'Tool', version: '1.0' },
            {
              metadata: metadataOf({
                name: 'Tool',
                version: '1.0',
                summary: 'A tool',
                requires: ['requests[socks] (>=2.0,<3)', 'Py_Socks>=1; extra == "net"'],
              }).replace('Project-URL', 'License-Expression: MIT\nKeywords: cli,fast\nProject-URL'),
            },
          ),
        ),
        { 'content-type': FORM_TYPE },
      ),
    ],
    package: 'tool',
    version: '1.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      keywords: ['cli', 'fast'],
      links: { homepage: 'https://example.test/home', source: null, issues: null, documentation: null },
      dependencies: [
        { name: 'requests', range: '>=2.0,<3', kind: 'runtime' },
        { name: 'py-socks', range: '>=1', kind: 'optional' },
      ],
    },
  }),
  crowd: {
    // Ten releases with a wheel for each platform.
    publish: (name, i) => {
      const version = `1.${i % 10}`
      const body = uploadForm(wheel({ name, version }, { file: `${name}-${version}-py3-none-arch${i}.whl` }))
      return [post('/legacy/', body, { 'content-type': FORM_TYPE })]
    },
    list: (name, read) => read(`/simple/${name}/`),
    listed: () => /\.whl<\/a>/g,
    others: () => ['/simple/'],
  },
  returning() {
    const own = wheel(project)
    return {
      publish: (bytes) => [post('/legacy/', uploadForm({ ...own, bytes }), { 'content-type': FORM_TYPE })],
      own: own.bytes,
      other: wheel({ ...project, summary: 'Other bytes' }).bytes,
      remove: async () => ({ method: 'DELETE', path: '/pypi/returning/1.0' }),
      file: `/returning/1.0/${own.file}`,
      list: '/simple/returning/',
      listed: />returning-1\.0-py3-none-any\.whl</g,
    }
  },
  bundling(content) {
    const about = [
      { name: 'moss-1.0.0.dist-info/METADATA', content: metadataOf(MOSS) },
      { name: 'moss-1.0.0.dist-info/WHEEL', content: 'Wheel-Version: 1.0\nTag: py3-none-any\n' },
      { name: 'moss-1.0.0.dist-info/RECORD', content: '' },
    ]
    const form = uploadForm({ ...wheel(MOSS), bytes: zip([...about, { name: 'bundle.tar', content }]) })
    return { publish: [post('/legacy/', form, { 'content-type': FORM_TYPE })], package: 'moss', version: '1.0.0' }
  },
  bareFiles: () => ({
    accepted: [
      {
        what: 'a wheel',
        name: wheel(python).file,
        bytes: wheel(python).bytes,
        published: ['left-pad 1.0'],
        at: '/simple/left-pad/',
        contains: sha256(wheel(python).bytes),
      },
      {
        what: 'a source archive',
        name: sdist(python).file,
        bytes: sdist(python).bytes,
        published: ['left-pad 1.0'],
        at: '/simple/left-pad/',
        contains: sha256(sdist(python).bytes),
      },
    ],
    refused: [{ what: 'a file with a wrong name', name: 'a.whl', bytes: zip([]), reason: /five or six parts/ }],
  }),
}
