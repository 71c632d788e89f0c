/** Remote repositories that accept an upstream's indexes only with the signature of a trusted key. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { it } from 'node:test'
import { Keyring } from '../../../../primary/packages/openpgp/keyring.js'
import { SigningKey } from '../../../../protocol/runtime/openpgp/signing-key.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import { bytes, scriptedUpstream } from '../../../support/upstream.js'

const AT = '2026-01-01T00:00:00.000Z'
const INDEX = 'dists/bookworm/InRelease'

it('indexes of an upstream are served only if a trusted key signed them, and nothing beside the signed text counts', async (t) => {
  const [trusted, other] = await Promise.all(
    ['trusted', 'other'].map(async (name) => new Keyring([await SigningKey.create(name, AT)]).signer(AT)),
  )
  assert.ok(trusted && other)
  const upstream = await scriptedUpstream()
  const fleet = await MemoryFleet.open()
  t.after(() => Promise.all([fleet.close(), upstream.close()]))
  const serve = async (key: string, text: string) => {
    upstream.answer(`/${INDEX}`, bytes(Buffer.from(text)))
    await fleet.repository(key, 'debian', {
      type: 'remote',
      upstream: upstream.url,
      upstreamKeys: trusted.publicKey,
    })
    return fleet.client('primary')(`${ORIGIN}/repository/${key}/${INDEX}`)
  }
  const release = (content: string) =>
    `Codename: bookworm\nSHA256:\n ${createHash('sha256').update(content).digest('hex')} ${content.length} main/source/Sources\n`
  const good = trusted.clearSign(release('a'))
  assert.equal((await serve('good', good)).status, 200)
  const refused = [
    release('a'),
    other.clearSign(release('a')),
    good.replace(/ 1 main/, ' 2 main'),
    `${release('b')}${good}`,
  ]
  for (const [i, text] of refused.entries()) {
    const reply = await serve(`bad-${i}`, text)
    assert.equal(reply.status, 502, text)
    assert.match(await reply.text(), /not signed with a key that bad-\d trusts/)
  }
})

for (const format of ['debian', 'rpm'])
  it(`new upstream keys remove a stored ${format} index unless one of them has signed it`, async (t) => {
    const signerOf = async (name: string) => new Keyring([await SigningKey.create(name, AT)]).signer(AT)
    const [signer, other] = [await signerOf('signer'), await signerOf('other')]
    const [upstream, fleet] = [await scriptedUpstream(), await MemoryFleet.open()]
    t.after(() => Promise.all([fleet.close(), upstream.close()]))
    const sum = 'a'.repeat(64)
    const repomd = `<repomd><data type="primary"><checksum type="sha256">${sum}</checksum><location href="repodata/primary.xml.gz"/></data></repomd>`
    const documents = {
      [INDEX]: signer.clearSign(`Codename: bookworm\nSHA256:\n ${sum} 1 main/source/Sources\n`),
      'repodata/repomd.xml': repomd,
      'repodata/repomd.xml.asc': signer.sign(repomd),
    }
    for (const [path, text] of Object.entries(documents)) upstream.answer(`/${path}`, bytes(Buffer.from(text)))
    const setKeys = (upstreamKeys: string) =>
      fleet.repository('mirror', format, { type: 'remote', upstream: upstream.url, upstreamKeys })
    const path = format === 'rpm' ? 'repodata/repomd.xml' : INDEX
    const status = async () => (await fleet.client('node')(`/repository/mirror/${path}`)).status
    const { scope } = await setKeys('')
    assert.equal(await status(), 200)
    await fleet.origin.removeUntrustedIndexes(await setKeys(signer.publicKey))
    assert.ok(await fleet.ledger.state.file(scope, path))
    await fleet.origin.removeUntrustedIndexes(await setKeys(other.publicKey))
    assert.equal(await status(), 502)
    await setKeys(signer.publicKey)
    assert.equal(await status(), 200)
  })
