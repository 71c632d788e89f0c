/** The real Trivy gets its database from a remote repository, as admin/manual/clients/oci-tools.md describes it. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { IMAGE, type OciRegistry, ociRegistry } from '../support/oci-registry.js'
import { tgz } from '../support/tar-writer.js'
import { built, missing, newHome, succeeds } from './client.js'

const TRIVY = built('trivy')
const DAY_MS = 86_400_000

describe('Trivy’s database under a minimum age', missing(TRIVY), () => {
  let fleet: TestFleet
  let upstream: OciRegistry

  /** Returns the time that the database names. */
  function publish(daysAgo: number): string {
    upstream.date = new Date(Date.now() - daysAgo * DAY_MS)
    const time = `${upstream.date.toISOString().slice(0, 19)}Z`
    const archive = tgz([
      { name: 'trivy.db', content: '' },
      { name: 'metadata.json', content: JSON.stringify({ Version: 2, UpdatedAt: time, NextUpdate: time }) },
    ])
    const layer = upstream.blob(archive, 'application/vnd.aquasec.trivy.db.layer.v1.tar+gzip')
    const layers = [{ ...layer, annotations: { 'org.opencontainers.image.title': 'db.tar.gz' } }]
    const config = upstream.blob(Buffer.from('{}'), 'application/vnd.aquasec.trivy.config.v1+json')
    upstream.manifest('aquasecurity/trivy-db', { schemaVersion: 2, mediaType: IMAGE, config, layers }, '2')
    return time
  }

  /** Returns the time of the database that a new machine gets at the node. */
  async function download(): Promise<string> {
    await fleet.settled()
    const home = await newHome(fleet.dir)
    const variables = {
      TRIVY_DB_REPOSITORY: `${new URL(fleet.nodeUrls[0] ?? '').host}/tools/aquasecurity/trivy-db:2`,
      TRIVY_SKIP_VERSION_CHECK: 'true',
      TRIVY_DISABLE_TELEMETRY: 'true',
    }
    const trivy = (...args: string[]) => succeeds(TRIVY, args, { cwd: home, home, variables })
    await trivy('image', '--download-db-only')
    return JSON.parse(await trivy('version', '--format', 'json')).VulnerabilityDB.UpdatedAt
  }

  before(async () => {
    upstream = await ociRegistry()
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    const remote = { repo_type: 'remote', upstream_url: upstream.url, metadata_ttl_seconds: 0, minimum_age_days: 3 }
    await fleet.api('POST', '/api/v1/repositories', { key: 'tools', format: 'oci', is_public: true, ...remote })
  })
  after(async () => {
    await fleet?.close()
    await upstream?.close()
  })

  it('stays old until the exception from the manual lets today’s through', async () => {
    const old = publish(4)
    assert.equal(await download(), old)
    const today = publish(0)
    assert.equal(await download(), old)
    await fleet.api('PATCH', '/api/v1/repositories/tools', { minimum_age_exceptions: ['aquasecurity/trivy-*db'] })
    assert.equal(await download(), today)
  })
})
