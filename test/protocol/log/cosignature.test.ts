import assert from 'node:assert/strict'
import { createPublicKey, generateKeyPairSync } from 'node:crypto'
import { describe, it } from 'node:test'
import { signCheckpoint, verifyCheckpoint } from '../../../protocol/contract/log/checkpoint.js'
import {
  cosignatureLine,
  isWitnessed,
  parseWitnessKey,
  requireWitnesses,
  witnessKey,
} from '../../../protocol/contract/log/cosignature.js'
import { rawPublicKey } from '../../../protocol/contract/trust/raw-key.js'

describe('cosignatures of witnesses', () => {
  const log = generateKeyPairSync('ed25519').privateKey
  const checkpoint = { fleet: 'f', epoch: 1, number: 7, root: Buffer.alloc(32, 7), time: '2026-01-01T00:00:00.000Z' }
  const note = signCheckpoint(checkpoint, log)
  const keys = ['one', 'two'].map((name) => {
    const key = generateKeyPairSync('ed25519').privateKey
    return { key, witness: { name, publicKey: rawPublicKey(createPublicKey(key)) } }
  })
  const [one, two] = [keys[0] ?? assert.fail(), keys[1] ?? assert.fail()]
  const line = ({ key, witness }: typeof one, on = note) => cosignatureLine(on, witness, key, 1_700_000_000_999)

  it("a cosignature does not disturb verifiers that know only the log's key", () => {
    const cosigned = note + line(one) + line(two)
    assert.deepEqual(verifyCheckpoint(cosigned, 'f', rawPublicKey(createPublicKey(log))).number, 7)
    assert.deepEqual([isWitnessed(cosigned, one.witness), isWitnessed(note, one.witness)], [true, false])
  })

  it('a cosignature is valid only for its own checkpoint and time', () => {
    const other = signCheckpoint({ ...checkpoint, number: 8 }, log)
    assert.equal(isWitnessed(other + line(one), one.witness), false)
    const [start = '', name = '', base64 = ''] = line(one).trim().split(' ')
    const bytes = Buffer.from(base64, 'base64')
    bytes.writeUInt8(bytes.readUInt8(11) + 1, 11)
    assert.equal(isWitnessed(`${note}${start} ${name} ${bytes.toString('base64')}\n`, one.witness), false)
  })

  it('a cosignature has the format that C2SP specifies', () => {
    const bytes = Buffer.from(line(one).trim().split(' ')[2] ?? '', 'base64')
    assert.deepEqual([bytes.length, bytes.readBigUInt64BE(4)], [76, 1_700_000_000n])
  })

  it('each witness counts once, and a checkpoint with too few cosignatures is refused', () => {
    const cosigned = note + line(one)
    requireWitnesses(cosigned, [one.witness, two.witness], 1)
    assert.throws(
      () => requireWitnesses(cosigned, [one.witness, one.witness], 2),
      /1 cosigned this checkpoint, and 2 must/,
    )
    assert.throws(() => requireWitnesses(cosigned, [one.witness, two.witness], 2), { kind: 'corrupt' })
  })

  it('a witness key can be written and parsed, and malformed keys are refused', () => {
    const text = witnessKey(one.witness)
    assert.deepEqual(parseWitnessKey(text), { ...one.witness, publicKey: Buffer.from(one.witness.publicKey) })
    for (const wrong of ['', 'x', text.slice(1), text.replace('+B', '+A')])
      assert.throws(() => parseWitnessKey(wrong), { kind: 'invalid' }, wrong)
  })
})
