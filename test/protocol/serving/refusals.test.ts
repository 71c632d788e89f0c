import assert from 'node:assert/strict'
import { it } from 'node:test'
import { reasonPhrase } from '../../../protocol/http/reason.js'
import { withExplanation } from '../../../protocol/registry/serving/refusals.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { requestOf } from '../../support/request.js'

const blocked = new RegistryError('forbidden', '@acme/x@1.0.0+a is blocked in npm: a hole', {
  code: 'blocked',
  about: { package: '@acme/x', version: '1.0.0+a' },
})

it('a refusal by a rule ends with the address that explains it, as the client reaches the registry', () => {
  const request = { ...requestOf('GET', '/repository/all/x'), origin: 'https://cairn.example', prefix: '/tools' }
  const error = withExplanation(blocked, request, 'all')
  assert.ok(error instanceof RegistryError)
  assert.equal(
    error.message,
    '@acme/x@1.0.0+a is blocked in npm: a hole. See https://cairn.example/tools/browse/all/why/%40acme/x?version=1.0.0%2Ba',
  )
  assert.deepEqual([error.kind, error.code], ['forbidden', 'blocked'])
  const other = new RegistryError('missing', 'There is no such file')
  assert.equal(withExplanation(other, request, 'all'), other)
})

it('the address of the explanation is never cut in the status line, however long the sentence is', () => {
  const phrase = reasonPhrase(`${'very '.repeat(100)}long. See https://cairn.example/browse/all/why/x`)
  assert.match(phrase ?? '', /[.]{3} See https:[/]{2}cairn[.]example[/]browse[/]all[/]why[/]x$/)
  assert.ok((phrase ?? '').length < 260)
})
