/** The node's list of features. The lines that expect an error are checked by the compiler, in `npm run check`. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { nodeFeature } from '../../node/feature.js'
import { NodeFeatures } from '../../node/feature-list.js'
import { type LaterParts, laterAmong } from '../../node/later-parts.js'

const first = nodeFeature({ open: ({ base }: { base: number }) => ({ one: base + 1 }) })
const second = nodeFeature({ open: ({ one }: { one: number }) => ({ two: one + 1 }) })
const empty = new NodeFeatures<{ base: number }>()

describe("the node's list of features", () => {
  it('gives each feature the parts of those before it, and the compiler refuses another order', async () => {
    assert.deepEqual(await empty.add(first).add(second).open({ base: 0 }), { base: 0, one: 1, two: 2 })
    // @ts-expect-error No earlier feature provides `one`.
    empty.add(second)
    // @ts-expect-error The same holds for a feature that only starts something.
    empty.add(nodeFeature<{ one: number }>({ start: () => undefined }))
  })

  it('refuses two features that provide a part of the same name', async () => {
    await assert.rejects(empty.add(first).add(first).open({ base: 0 }), /Two features provide the part "one"/)
  })

  it('opens no further feature after one has failed', async () => {
    const failing = nodeFeature({ open: () => Promise.reject(new Error('the disk is gone')) })
    const after = nodeFeature({ open: () => assert.fail('opened') })
    await assert.rejects(empty.add(failing).add(after).open({ base: 0 }), /the disk is gone/)
  })

  it('gives the first reason why the node is not ready', () => {
    const saying = (sentence?: string) => nodeFeature({ unready: () => sentence })
    assert.equal(empty.add(saying()).unready({ base: 0 }), undefined)
    assert.equal(empty.add(saying()).add(saying('earlier')).add(saying('later')).unready({ base: 0 }), 'earlier')
  })

  it('joins the fields of a heartbeat, and the compiler knows which ones are missing', () => {
    const list = empty
      .add(nodeFeature({ status: () => ({ peers: 2 }) }))
      .add(nodeFeature({ status: () => ({ site: 'porto' }) }))
    const status: { peers: number; site: string } = list.status({ base: 0 })
    assert.deepEqual(status, { peers: 2, site: 'porto' })
    // @ts-expect-error No feature gives `addresses`.
    list.status({ base: 0 }) satisfies { addresses: string[] }
  })

  it('offers a later part as soon as its feature is open, and names it if it is used before', async () => {
    const blobs: LaterParts['blobs'] = { open: () => assert.fail('read') }
    let opened: Partial<LaterParts> = {}
    const later = laterAmong(() => opened)
    await empty
      .add(nodeFeature({ open: () => assert.throws(() => later('blobs'), /The part "blobs" was used before/) }))
      .add(nodeFeature({ open: () => ({ blobs }) }))
      .add(nodeFeature({ open: () => assert.equal(later('blobs'), blobs) }))
      .open({ base: 0 }, (parts) => {
        opened = parts
      })
  })
})
