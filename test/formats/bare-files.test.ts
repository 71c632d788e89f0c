/** Publishes files of every format without their clients, and reads them where the clients look for them. In memory. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { type PublishedFile, publishBareFile } from '../../primary/packages/repositories/bare-files.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { bodyOf, ORIGIN, requestOf } from '../support/request.js'
import type { BareFile } from './kit-parts/publishing.js'
import { kits } from './kits.js'

const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex')

describe('publishing bare files', () => {
  const cases = kits.flatMap(({ format, publishing: { bareFiles } }) => (bareFiles ? [{ format, ...bareFiles() }] : []))
  const accepted = cases.flatMap(({ format, accepted: files }) => files.map((file) => ({ format, ...file })))
  let fleet: MemoryFleet
  before(async () => {
    fleet = await MemoryFleet.open()
    for (const { name } of formats) await fleet.repository(name, name)
  })
  after(() => fleet.close())

  const publish = async (
    format: string,
    { name, bytes, fields = {} }: Omit<BareFile, 'what'>,
    user = 'ann',
  ): Promise<PublishedFile> => {
    const { ledger, primary, blobs } = fleet
    const repository = ledger.state.repository(format) ?? assert.fail()
    const principal = { name: user, user: ledger.state.access('user', user), token: undefined }
    const { hashes = [] } = formats.find(({ name }) => name === format) ?? {}
    const stored = await blobs.write(singleChunk(bytes), { limit: bytes.length, hashes })
    const options = {
      formats,
      metadata: ledger.state,
      holders: (digest: typeof stored.digest) => fleet.holders(digest),
      open: primary.repository.bind(primary),
      registry: primary,
      handleFor: primary.handleFor.bind(primary),
    }
    return publishBareFile(
      options,
      { repository, principal, request: requestOf('POST', '/') },
      { name, stored, fields },
    )
  }

  for (const one of accepted)
    it(`${one.format}: ${one.what}`, async () => {
      const { published } = await publish(one.format, one)
      assert.deepEqual(
        published.map((version) => `${version.package} ${version.version}`),
        one.published,
      )
      const request = requestOf('GET', `/repository/${one.format}${one.at}`)
      const reply = (await fleet.primary.handle(request)) ?? assert.fail()
      const body = await bodyOf(reply)
      assert.equal(reply.status, 200, body.toString())
      if (one.contains === undefined) assert.deepEqual(body, one.bytes)
      else if (typeof one.contains === 'string') assert.ok(body.includes(one.contains), body.toString())
      else assert.match(body.toString(), one.contains)
      // A reply can be lost, so that the file is published again.
      await publish(one.format, one)
    })

  it('every format accepts bare files', () => {
    const tested = new Set(accepted.map(({ format }) => format))
    assert.deepEqual(
      formats.filter(({ name, bareFiles }) => !bareFiles || !tested.has(name)),
      [],
    )
  })

  it('writes a file to the content store once', async () => {
    const { blobs } = fleet
    const write = blobs.write.bind(blobs)
    const again: string[] = []
    for (const { format, what, ...file } of accepted) {
      let writes = 0
      blobs.write = async (...args) => {
        const stored = await write(...args)
        if (stored.digest === sha256(file.bytes)) writes++
        return stored
      }
      await publish(format, file)
      if (writes !== 1) again.push(`${format}: ${what}`)
    }
    blobs.write = write
    assert.deepEqual(again, [])
  })

  it('a POM tells the coordinates of the files beside it', async () => {
    const pom = accepted.find(({ what }) => what === 'a POM') ?? assert.fail()
    const { companions } = await publish('maven', { name: 'x.pom', bytes: pom.bytes })
    assert.deepEqual(companions, { prefix: 'lib-1.0', fields: { coordinates: 'com.example:lib:1.0' } })
  })

  for (const { format, refused = [] } of cases)
    for (const { what, reason, ...file } of refused)
      it(`${format} refuses ${what}, and says why`, async () => {
        await assert.rejects(
          publish(format, file),
          (error) => error instanceof RegistryError && reason.test(error.message) && !error.message.includes(ORIGIN),
        )
      })

  for (const {
    format,
    accepted: [file],
  } of cases)
    it(`${format}: ${file.what} needs the right to write`, async () => {
      await assert.rejects(
        publish(format, file, 'bob'),
        (error) => error instanceof RegistryError && error.kind === 'forbidden',
      )
    })
})
