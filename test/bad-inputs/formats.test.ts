/** Groups I, J and K of the bad inputs for all formats except npm, then H11 and J10, sent to a primary and a node that run as processes. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { alpineRows } from '../formats/alpine/bad-inputs.js'
import { cargoRows, publishing } from '../formats/cargo/bad-inputs.js'
import { composerRows } from '../formats/composer/bad-inputs.js'
import { conanRows } from '../formats/conan/bad-inputs.js'
import { condaRows } from '../formats/conda/bad-inputs.js'
import { debianRows } from '../formats/debian/bad-inputs.js'
import { goRows } from '../formats/go/bad-inputs.js'
import { helmRows, uploading } from '../formats/helm/bad-inputs.js'
import { huggingfaceRows } from '../formats/huggingface/bad-inputs.js'
import { mavenRows } from '../formats/maven/bad-inputs.js'
import { nugetRows, pushingPackage } from '../formats/nuget/bad-inputs.js'
import { ociRows } from '../formats/oci/bad-inputs.js'
import { posting, pypiRows } from '../formats/pypi/bad-inputs.js'
import { rpmRows } from '../formats/rpm/bad-inputs.js'
import { pushing, rubygemsRows } from '../formats/rubygems/bad-inputs.js'
import { terraformRows } from '../formats/terraform/bad-inputs.js'
import { sha256 } from '../support/book.js'
import { chart } from '../support/chart.js'
import { crateOf, publishBody } from '../support/crate.js'
import { until } from '../support/fleet.js'
import { gemOf } from '../support/gem.js'
import { moduleUrl, moduleZip } from '../support/go-module.js'
import { packageOf } from '../support/nuget-package.js'
import { uploadForm, wheel } from '../support/python-package.js'
import type { Row, Sent, Table } from './rows.js'
import { type Watched, watched } from './watched.js'

const TABLES = [
  alpineRows,
  cargoRows,
  composerRows,
  conanRows,
  condaRows,
  debianRows,
  pypiRows,
  goRows,
  helmRows,
  huggingfaceRows,
  mavenRows,
  nugetRows,
  ociRows,
  rpmRows,
  rubygemsRows,
  terraformRows,
]

/** Indexes over whole repositories, which are recorded a little after the repository. */
const INDEXES = [
  'bad-alpine/keys.txt',
  'bad-debian/dists/stable/InRelease',
  'bad-helm/index.yaml',
  'bad-rpm/repodata/repomd.xml',
  'bad-rubygems/versions',
]

/** For buffers and compiled code that are allocated once. The bodies, unpacked, are hundreds of times larger. */
const GROWTH_BYTES = 400 * 1024 * 1024

const MOST_REPEATED = 10

const QUERIES = [
  '/repository/bad-cargo/api/v1/crates?q=*',
  '/repository/bad-cargo/ra/ce/*',
  '/repository/bad-composer/search.json?q=*',
  '/repository/bad-conan/v2/conans/search?q=*',
  '/repository/bad-pypi/simple/*/',
  '/repository/bad-pypi/pypi/*/json',
  '/repository/bad-maven/org/*/maven-metadata.xml',
  '/repository/bad-go/example.com/*/@v/list',
  '/repository/bad-helm/api/charts/*',
  '/repository/bad-huggingface/api/models?search=*',
  '/repository/bad-nuget/v3/search?q=*&prerelease=true',
  '/repository/bad-nuget/v3/autocomplete?id=*',
  "/repository/bad-nuget/v2/Search()?searchTerm='*'",
  '/repository/bad-rubygems/info/*',
  '/v2/_catalog?last=*',
  '/v2/bad-oci/any/tags/list?last=*',
]

interface Race {
  format: string
  send(name: string, content: string): { sent: Sent; file: Buffer }
  /** Contains the file's SHA-256, or is the file itself. */
  page(name: string): string
}

const RACES: Race[] = [
  {
    format: 'cargo',
    send: (name, content) => {
      const file = crateOf({ name, vers: '1.0.0' }, [{ name: `${name}-1.0.0/x`, content }])
      return { sent: publishing(publishBody({ name, vers: '1.0.0' }, file)), file }
    },
    page: (name) => `/repository/bad-cargo/ra/ce/${name}`,
  },
  {
    format: 'pypi',
    send: (name, summary) => {
      const made = wheel({ name, version: '1.0', summary })
      return { sent: posting(uploadForm(made)), file: made.bytes }
    },
    page: (name) => `/repository/bad-pypi/simple/${name}/`,
  },
  {
    format: 'go',
    send: (name, content) => {
      const file = moduleZip({ module: `example.com/${name}`, version: 'v1.0.0', files: { x: content } })
      return { sent: { method: 'PUT', path: zipOf(name), body: file }, file }
    },
    page: zipOf,
  },
  {
    format: 'helm',
    send: (name, content) => {
      const file = chart({ name, version: '1.0.0' }, [{ name: `${name}/x`, content }])
      return { sent: uploading(file), file }
    },
    page: (name) => `/repository/bad-helm/api/charts/${name}`,
  },
  {
    format: 'nuget',
    send: (name, description) => {
      const file = packageOf({ id: name, version: '1.0.0', description })
      return { sent: pushingPackage(file), file }
    },
    page: (name) => `/repository/bad-nuget/v3/package/${name}/1.0.0/${name}.1.0.0.nupkg`,
  },
  {
    format: 'maven',
    send: (name, content) => ({
      sent: { method: 'PUT', path: jarOf(name), body: content },
      file: Buffer.from(content),
    }),
    page: jarOf,
  },
  {
    format: 'rubygems',
    send: (name, summary) => {
      const file = gemOf({ name, version: '1.0.0', summary })
      return { sent: pushing(file), file }
    },
    page: (name) => `/repository/bad-rubygems/info/${name}`,
  },
]

describe('bad inputs of every format', () => {
  let at: Watched
  const send = (url: string, { path, body, ...rest }: Sent): Promise<Response> =>
    fetch(url + path, { ...rest, body, headers: { authorization: at.fleet.admin, ...rest.headers } } as RequestInit)

  before(async () => {
    at = await watched()
    for (const { format, before: needed = [] } of TABLES) {
      const key = `bad-${format}`
      await at.fleet.api('POST', '/api/v1/repositories', {
        key,
        name: key,
        format,
        repo_type: 'local',
        is_public: true,
      })
      for (const each of needed) {
        const reply = await send(at.primary, each)
        assert.equal(reply.status, 201, await reply.text())
      }
    }
    for (const path of INDEXES) await until(async () => (await fetch(`${at.primary}/repository/${path}`)).ok)
    await at.begin()
  })
  after(() => at.close())

  for (const table of TABLES)
    describe(table.format, () => {
      // A node forwards uploads unchanged, so it is enough to send each row to one of the two.
      for (const [index, row] of table.rows.entries()) refused(table, index % 2 === 0 ? 'primary' : 'node', row)
    })

  it('bad inputs to all formats leave no records and no damage to the processes', () =>
    at.end([at.fleet.admin.slice(7)], GROWTH_BYTES))

  for (const { format, send: publish, page } of RACES)
    it(`H11 ${format}: of many concurrent publishes of one version exactly one wins, and its bytes are served everywhere`, async () => {
      for (const name of ['race1', 'race2']) {
        const drafts = Array.from({ length: 10 }, (_, i) => publish(name, `draft ${i}`))
        const replies = await Promise.all(drafts.map(({ sent }, i) => send(i % 2 === 0 ? at.primary : at.node, sent)))
        const statuses = replies.map(({ status }) => status)
        const winners = drafts.filter((_, i) => replies[i]?.ok)
        assert.equal(winners.length, 1, statuses.join())
        assert.ok(
          replies.every(({ ok, status }) => ok || status === 409),
          statuses.join(),
        )
        const won = sha256(winners[0]?.file ?? Buffer.alloc(0))
        for (const url of [at.primary, at.node])
          await until(async () => {
            const bytes = Buffer.from(await (await fetch(url + page(name))).arrayBuffer())
            return bytes.includes(won) || sha256(bytes) === won
          })
      }
    })

  it('J10 special characters in queries are taken literally', async () => {
    const asked = ["'; DROP TABLE x;--", '%', '_', '\\', '\0', '(r+)+$', 'race%', '['.repeat(100)]
    for (const url of [at.primary, at.node])
      for (const text of asked)
        for (const path of QUERIES) {
          const reply = await fetch(url + path.replace('*', encodeURIComponent(text)))
          assert.ok([200, 400, 401, 404].includes(reply.status), `${reply.status} ${path} ${text}`)
          assert.doesNotMatch(await reply.text(), /race\d/, `${path} ${text}`)
        }
  })

  function refused(
    { format, sentence }: Table,
    side: 'primary' | 'node',
    { what, send: made, statuses = [400, 413] }: Row,
  ): void {
    it(`${side}: ${what}`, async () => {
      const name = `bad-${sha256(Buffer.from(format + what)).slice(0, 12)}`
      const sent = made(name)
      let reply = await send(at[side], sent)
      // A refusal can break off a request that is still on its way from the node to the primary.
      for (let again = 0; reply.status === 503 && again < MOST_REPEATED; again++) reply = await send(at[side], sent)
      const body = await reply.text()
      assert.ok(statuses.includes(reply.status), `${reply.status} ${body}`)
      const said = reply.status === 404 && !body.startsWith('{') ? body : sentence(body)
      assert.ok(typeof said === 'string' && said.length > 10, body)
    })
  }
})

function zipOf(name: string): string {
  return `/repository/bad-go${moduleUrl(`example.com/${name}`, 'v1.0.0.zip')}`
}

function jarOf(name: string): string {
  return `/repository/bad-maven/org/any/${name}/1.0/${name}-1.0.jar`
}
