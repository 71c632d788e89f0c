/** The database's machine dies without a word: its connections stay open and say nothing. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { type EmbeddedPostgres, openEmbedded } from '../../primary/database/postgres/embedded.js'
import { untilDespiteErrors } from '../support/fleet.js'
import { freePort } from '../support/ports.js'
import { type ProcessFleet, processFleet } from '../support/processes.js'
import { Relay } from '../support/relay.js'

describe('a database that falls silent', () => {
  let dir: string
  let database: EmbeddedPostgres
  let relay: Relay
  let fleet: ProcessFleet
  let port: number
  const put = (path: string) =>
    fetch(`${fleet.primary.url}/repository/files/${path}`, {
      method: 'PUT',
      headers: { authorization: fleet.admin },
      body: path,
    })
  const ready = async () => (await fetch(`${fleet.primary.url}/ready`)).status

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-silent-'))
    port = await freePort()
    database = await openEmbedded(dir, { port })
    relay = await Relay.before(port)
    fleet = await processFleet({ primary: { databaseUrl: database.url.replace(`:${port}/`, `:${relay.port}/`) } })
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', repo_type: 'local' })
    assert.equal((await put('before')).status, 201)
  })
  after(async () => {
    await fleet?.close()
    await relay?.close()
    await database?.stop()
    await rm(dir, { recursive: true, force: true })
  })

  it('a silent database shows in /ready, every client gets an answer, and writes resume when it is back', async () => {
    relay.target = await freePort()
    relay.fallSilent()
    const waiting = put('meanwhile')
    assert.equal(await ready(), 503)
    relay.target = port
    assert.ok([201, 503].includes((await waiting).status))
    await untilDespiteErrors(async () => (await put('afterwards')).ok)
    // The check behind /ready may still be waiting on a silent connection of its own.
    await untilDespiteErrors(async () => (await ready()) === 200)
  })

  it('does not keep the primary from ending', async () => {
    relay.target = await freePort()
    relay.fallSilent()
    const waiting = put('last').catch(() => undefined)
    await untilDespiteErrors(async () => (await ready()) === 503)
    await fleet.primary.kill('SIGTERM')
    assert.equal(fleet.primary.exit, '0', fleet.primary.output)
    await waiting
  })
})
