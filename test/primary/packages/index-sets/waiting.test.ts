/** The clients of distributions give up on a silent server, while the first index of a large upstream may take minutes. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { formats } from '../../../../formats/index.js'
import type { RouteCall } from '../../../../protocol/format/route.js'
import { compileRoutes } from '../../../../protocol/http/route.js'

const INDEXES = [
  ['debian', 'dists/stable/InRelease'],
  ['rpm', 'repodata/repomd.xml'],
  ['rpm', '9/x86_64/repodata/repomd.xml'],
  ['alpine', 'v3.22/main/x86_64/APKINDEX.tar.gz'],
]

for (const [name, path] of INDEXES)
  it(`a client that waits for ${path} of an upstream is redirected to the same path before it gives up`, async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const found = compileRoutes(formats.find((one) => one.name === name)?.routes ?? []).find('GET', `/${path}`)
    assert.ok(found?.kind === 'found')
    const call = {
      params: found.params,
      request: { query: 'waited=1', headers: new Map() },
      base: 'https://cairn.test/repository/all',
      repository: { upstream: {}, record: {} },
      send: () => new Promise(() => undefined),
    }
    const reply = found.route.handle(call as unknown as RouteCall)
    t.mock.timers.tick(name === 'alpine' ? 55_000 : 25_000)
    const { status, headers } = await reply
    assert.deepEqual([status, headers.location], [302, `/repository/all/${path}?waited=2`])
  })
