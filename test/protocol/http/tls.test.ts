/** HTTPS with certificates from files that are renewed while clients are connected. */
import assert from 'node:assert/strict'
import { renameSync } from 'node:fs'
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { Agent, type RequestOptions, request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe } from 'node:test'
import type { TLSSocket } from 'node:tls'
import type { TlsFiles } from '../../../protocol/http/tls-files.js'
import { selfSigned } from '../../support/certificate.js'
import { until, untilDespiteErrors } from '../../support/fleet.js'
import { freePort } from '../../support/ports.js'
import { withEachEngine } from './engines.js'
import { gate, serving } from './serving.js'

describe('https', () => {
  let dir: string
  let files: TlsFiles

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-tls-'))
    files = { keyFile: join(dir, 'key.pem'), certFile: join(dir, 'cert.pem') }
    for (const name of ['one', 'two']) await selfSigned(join(dir, `${name}.key`), join(dir, `${name}.crt`), name)
  })
  after(() => rm(dir, { recursive: true }))

  const use = async (name: string) => {
    // Writes new files and renames them, as renewal tools do. No pause between the two may last longer than two looks of the server.
    await copyFile(join(dir, `${name}.key`), `${files.keyFile}.new`)
    await copyFile(join(dir, `${name}.crt`), `${files.certFile}.new`)
    for (const file of [files.keyFile, files.certFile]) renameSync(`${file}.new`, file)
  }

  withEachEngine('a renewed certificate is used for new connections, and open ones continue', async (t) => {
    await use('one')
    const held = gate()
    const failures: unknown[] = []
    const listening = await serving(
      t,
      async (asked) => {
        if (asked.path === '/slow') await held.opened
        return { status: 200, headers: {}, body: asked.origin }
      },
      { port: await freePort(), tls: files, tlsLookMs: 20, onTlsFault: (error) => failures.push(error) },
    )
    const slow = read(listening.port, '/slow')
    assert.equal((await read(listening.port, '/')).name, 'one')
    await use('two')
    await untilDespiteErrors(async () => (await read(listening.port, '/')).name === 'two')
    held.open(undefined)
    assert.deepEqual(await slow, { name: 'one', body: `https://127.0.0.1:${listening.port}` })
    assert.deepEqual(failures, [])
  })

  withEachEngine('invalid certificate files are reported once, and the old certificate stays in use', async (t) => {
    await use('one')
    const failures: unknown[] = []
    const listening = await serving(t, async () => ({ status: 200, headers: {}, body: '' }), {
      port: await freePort(),
      tls: files,
      tlsLookMs: 20,
      onTlsFault: (error) => failures.push(error),
    })
    await read(listening.port, '/')
    // A file that is written in place is empty at first, which would be a second fault.
    await writeFile(`${files.certFile}.new`, 'not a certificate')
    renameSync(`${files.certFile}.new`, files.certFile)
    await until(async () => failures.length > 0)
    await new Promise((resolve) => setTimeout(resolve, 100))
    assert.equal(failures.length, 1)
    assert.match(String(failures[0]), /cert\.pem/)
    assert.equal((await read(listening.port, '/')).name, 'one')
  })
})

/** Reads the name in the certificate and the body over a new connection. */
function read(port: number, path: string): Promise<{ name: string; body: string }> {
  const options: RequestOptions = { host: '127.0.0.1', port, path, agent: new Agent({ rejectUnauthorized: false }) }
  return new Promise((resolve, reject) => {
    request(options, (reply) => {
      const name = String((reply.socket as TLSSocket).getPeerCertificate().subject.CN)
      let body = ''
      reply.on('data', (chunk: Buffer) => {
        body += chunk.toString()
      })
      reply.on('end', () => resolve({ name, body }))
      reply.on('error', reject)
    })
      .on('error', reject)
      .end()
  })
}
