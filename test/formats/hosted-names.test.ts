/**
 * Names that belong to this registry, because a hosted repository has them or an administrator reserved them. Every read route of every
 * format is asked for them, and the upstream must never hear of one.
 */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { plant } from '../access/flowers.js'
import { requestsFor } from '../access/routes.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { bytes, scriptedUpstream } from '../support/upstream.js'

const [HOSTED, RESERVED, OTHER] = ['violet', 'orchid', 'daisy'] as const
const SIDES = ['primary', 'node'] as const
const BESIDE = ['.sha256', '.asc', '.asc.sha1', '.SHA256', '.pem']
/** A module is another package than the provider whose name it begins with. */
const OF_OTHER_PACKAGES = /^terraform GET \/v1\/modules\//

/** Requests that name a package in another way than by its own path. */
const INDIRECT: Record<string, (name: string) => string[]> = {
  cargo: (name) => [name.toUpperCase(), `"${name}"`, `${name}@1.0.0`].map((q) => `/api/v1/crates?q=${q}`),
  composer: (name) => [`/p2/acme/${name}~dev.json`, `/search.json?q=acme/${name.toUpperCase()}`],
  conan: (name) =>
    [`${name}/*`, name, `${name}*`, `${name.toUpperCase()}*`, name.toUpperCase(), `*${name}*`].map(
      (q) => `/v2/conans/search?q=${q}`,
    ),
  go: (name) => [
    `/sumdb/sum.example.com/lookup/example.com/${name}@v1.0.0`,
    `/sumdb/sum.example.com/lookup/example.com/${name}/billing@v1.0.0`,
    ...['@v/list', '@latest', '@v/v1.0.0.info', '@v/main.info'].map(
      (end) => `/example.com/${name}/billing/fraud/${end}`,
    ),
  ],
  huggingface: (name) => [
    `/api/models/Acme/${name}`,
    `/api/models?search=acme/${name}`,
    `/api/models?filter=base_model:acme/${name}`,
  ],
  maven: (name) =>
    ['', '/1.0.0', '/2.0-SNAPSHOT'].flatMap((folder) =>
      ['', '.sha1'].map((end) => `/com/example/${name}${folder}/maven-metadata.xml${end}`),
    ),
  npm: (name) => [name, name.toUpperCase()].map((text) => `/-/v1/search?text=${text}`),
  nuget: (name) => [
    `/v3/search?q=packageid:${name.toUpperCase()}`,
    `/v3/search?q=${name}.1.0.0.nupkg`,
    `/v3/autocomplete?id=${name}`,
  ],
  pypi: (name) => [`/simple/${name.toUpperCase()}/`, `/pypi/${name.toUpperCase()}/json`],
}

describe('a hosted or reserved name is never resolved from an upstream', () => {
  for (const format of formats.filter(({ upstream }) => upstream))
    it(`a hosted or reserved name is never resolved from an upstream: ${format.name}`, async (t) => {
      const upstream = await scriptedUpstream()
      const fleet = await MemoryFleet.open()
      t.after(async () => {
        await fleet.close()
        await upstream.close()
      })
      const ann = `Bearer ${await fleet.token('ann')}`
      const own = await fleet.repository('own', format.name, { public: false })
      await plant(fleet.client('primary', ann), '/repository/own', format.name, HOSTED)
      const [hosted] = await fleet.ledger.state.packages(own.scope, { limit: 1 })
      assert.ok(hosted)
      // Objects of Git LFS are named by their bytes, so people reserve a folder.
      const reservedNames = [format.name === 'gitlfs' ? `${RESERVED}/*` : hosted.name.replace(HOSTED, RESERVED)]
      const rules = { cooldownDays: 0, cooldownExceptions: [], blocked: [], reservedNames, mergedNames: [] }
      await fleet.repository('far', format.name, { type: 'remote', upstream: upstream.url, rules })
      await fleet.repository('all', format.name, { type: 'virtual', members: ['far', 'own'] })

      // Upstreams of NuGet and Cargo tell where their packages are.
      const resources = ['PackageBaseAddress/3.0.0', 'RegistrationsBaseUrl/3.6.0', 'SearchQueryService'].map(
        (type) => ({
          '@id': `${upstream.url}${type.split('/')[0]}/`,
          '@type': type,
        }),
      )
      upstream.answer('/index.json', bytes(Buffer.from(JSON.stringify({ version: '3.0.0', resources }))))
      upstream.answer('/config.json', bytes(Buffer.from(JSON.stringify({ dl: upstream.url, api: upstream.url }))))
      upstream.answer('/packages.json', bytes(Buffer.from('{"metadata-url":"/p/%package%","search":"/s/%query%"}')))
      // An address without any index is no conda channel.
      upstream.answer('/noarch/repodata.json', bytes(Buffer.from('{"packages":{}}')))
      // Upstreams of Helm name all charts in one document.
      const entries = [HOSTED, RESERVED, OTHER].map((name) => [
        name,
        [{ name, version: '1.0.0', urls: [`${name}-1.0.0.tgz`], created: '2026-01-01T00:00:00Z' }],
      ])
      const charts = { apiVersion: 'v1', entries: Object.fromEntries(entries) }
      upstream.answer('/index.yaml', bytes(Buffer.from(JSON.stringify(charts))))
      const files = (await fleet.ledger.state.files(own.scope, { limit: 100 })).map(({ path }) => path)

      const ask = async (key: string, name: string): Promise<void> => {
        // Anonymous clients may not know that the hosted repository has the name.
        const routes = requestsFor(format).flatMap(({ name: route, method, writes, path }) =>
          method === 'GET' && !writes && !OF_OTHER_PACKAGES.test(route) ? [path(name)] : [],
        )
        const stored = files.map((file) => `/${file.replaceAll(HOSTED, name)}`)
        for (const path of stored.flatMap((file) => BESIDE.map((end) => file + end)))
          await (await fleet.client('primary', ann)(`/repository/${key}${path}`)).arrayBuffer()
        for (const path of [...routes, ...stored, ...(INDIRECT[format.name]?.(name) ?? [])])
          for (const side of SIDES)
            for (const authorization of [ann, undefined]) {
              const reply = await fleet.client(side, authorization)(`/repository/${key}${path}`)
              await reply.arrayBuffer()
            }
      }
      const heard = (name: string) =>
        upstream.asked.map(({ path }) => path).filter((path) => path.toLowerCase().includes(name))
      await ask('all', HOSTED)
      for (const key of ['far', 'all']) await ask(key, RESERVED)
      assert.deepEqual([...heard(HOSTED), ...heard(RESERVED)], [])
      await ask('all', OTHER)
      assert.notDeepEqual(heard(OTHER), [])
    })
})
