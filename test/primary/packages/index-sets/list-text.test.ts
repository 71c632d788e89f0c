/** Lists that grow with a repository: compared with zlib, and with the same text put together at once. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { writeEntry } from '../../../../formats/rpm/lists.js'
import { RpmReader } from '../../../../formats/rpm/reader.js'
import { entryBytes, ListText, PlainText } from '../../../../primary/packages/index-sets/list-text.js'
import type { Digest } from '../../../../protocol/contract/records/files.js'
import type { ListFrame } from '../../../../protocol/format/index-set.js'
import { singleChunk } from '../../../../protocol/runtime/chunks.js'
import { pausesOf } from '../../../support/pauses.js'
import { Random } from '../../../support/random.js'
import { rpmPackage, type TagDraft } from '../../../support/rpm-package.js'

describe('the text of a list', () => {
  it('is one gzip member that holds every entry once, however often packages change', async () => {
    const random = new Random(7)
    const list = new ListText({ separator: '', isCompressed: true })
    const expected = new Map<string, string[]>()
    for (let change = 0; change < 3000; change++) {
      const name = `package-${random.below(700)}`
      const entries = Array.from({ length: random.below(4) }, (_, i) => `Package: ${name}\nVersion: ${change}.${i}\n\n`)
      list.set(name, entries)
      expected.set(name, entries)
      if (change % 500 !== 499) continue
      const { stored, plain } = await read(list)
      const text = gunzipSync(stored).toString()
      const all = [...expected.values()].flat()
      assert.deepEqual(text.split('\n\n').sort(), [...all.join('').split('\n\n')].sort())
      assert.equal(list.entries, all.length)
      assert.deepEqual(plain, { digest: createHash('sha256').update(text).digest('hex'), size: text.length })
    }
  })

  it('puts the separator only between entries, with or without a frame', async () => {
    const list = new ListText({ separator: ',', isCompressed: false })
    const frame = { head: '[', tail: ']' }
    assert.equal(String((await read(list, frame)).stored), '[]')
    for (let i = 0; i < 1000; i++) list.set(`p${i}`, [JSON.stringify(i), JSON.stringify(-i)])
    list.set('p5', [])
    const numbers = JSON.parse(String((await read(list, frame)).stored)) as number[]
    assert.equal(numbers.length, 1998)
    assert.equal(new Set(numbers).size, 1997)
  })

  it('says whether it has changed since it was read', async () => {
    const list = new ListText({ separator: '', isCompressed: true })
    assert.equal(list.isChanged, true)
    list.set('a', ['one'])
    await read(list)
    list.set('a', ['one'])
    list.set('b', [])
    assert.equal(list.isChanged, false)
    list.set('a', ['two'])
    assert.equal(list.isChanged, true)
  })

  it('is the same bytes for the same packages in whatever order they came', async () => {
    const names = Array.from({ length: 300 }, (_, i) => `name-${i}`)
    const digests = await Promise.all(
      [names, [...names].reverse()].map(async (order) => {
        const list = new ListText({ separator: '', isCompressed: true })
        for (const name of order) list.set(name, [name])
        return createHash('sha256')
          .update((await read(list)).stored)
          .digest('hex')
      }),
    )
    assert.equal(digests[0], digests[1])
  })

  it('a list is read with pauses if one package has megabytes of it', async () => {
    const list = new ListText({ separator: ',', isCompressed: true })
    const entries = ['a', 'b'.repeat(9 * 1024 * 1024), 'c', 'd']
    for (const entry of entries) list.set(entry.slice(0, 1), [entry])
    const pauses = await pausesOf(async () =>
      assert.ok(gunzipSync((await read(list)).stored).toString() === entries.join()),
    )
    assert.equal(pauses, 5)
  })

  it('gets the entries of an RPM package with a pause for each dependency and path', async () => {
    const names = Array.from({ length: 500 }, (_, i) => `name-${i}`)
    const [zeros, blanks] = [names.map(() => 0), names.map(() => '')]
    const tags: TagDraft[] = [
      [1049, names],
      [1048, zeros],
      [1050, blanks],
      [1117, names],
      [1116, zeros],
      [1118, ['/usr/share/']],
    ]
    const { entry } = await new RpmReader(singleChunk(rpmPackage({ name: 'wide', tags }))).begin()
    const file = { path: 'wide.rpm', digest: '0'.repeat(64) as Digest, size: 1, root: '', hashes: {} }
    const listed = { about: JSON.parse(entry), file, publishedAt: '2025-01-01T00:00:00Z' }
    assert.ok((await pausesOf(() => entryBytes(writeEntry.primary(listed)))) > 1000)
    assert.ok((await pausesOf(() => entryBytes(writeEntry.filelists(listed)))) > 500)
  })
})

async function read(
  list: ListText,
  frame: ListFrame = {},
): Promise<{ stored: Buffer; plain: ReturnType<PlainText['end']> }> {
  const plain = new PlainText()
  const chunks: Uint8Array[] = []
  for await (const chunk of list.read(frame, plain)) chunks.push(chunk)
  return { stored: Buffer.concat(chunks), plain: plain.end() }
}
