/** The current form of Verdaccio's tokens is tested with a real Verdaccio, in import/verdaccio-switch.test.ts. */
import assert from 'node:assert/strict'
import { createCipheriv, randomBytes, randomUUID } from 'node:crypto'
import { it } from 'node:test'
import { verdaccioTokenAdvice } from '../../../formats/npm/verdaccio-token.js'
import { newToken } from '../../../protocol/registry/access/token.js'

function webToken(claims: object): string {
  return [{ alg: 'HS256' }, claims, 'signature']
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
}

it("Verdaccio's web tokens and its older encrypted ones are recognized, and no token of Cairn or another product", () => {
  const cipher = createCipheriv('aes-192-cbc', Buffer.alloc(24), Buffer.alloc(16))
  const older = Buffer.concat([cipher.update('ann:a password of hers'), cipher.final()]).toString('base64')
  for (const token of [older, webToken({ real_groups: ['ann'], name: 'ann' })]) assert.ok(verdaccioTokenAdvice(token))
  const own = newToken().value
  const others = [
    own,
    own.slice(0, 24),
    webToken({ sub: 'job' }),
    randomUUID(),
    randomBytes(32).toString('hex'),
    'null',
  ]
  for (const token of [...others, `npm_${'a1B2'.repeat(9)}`]) assert.equal(verdaccioTokenAdvice(token), undefined)
})
