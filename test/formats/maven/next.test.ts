import assert from 'node:assert/strict'
import { it } from 'node:test'
import { readNextRequests } from '../../../formats/maven/next.js'
import type { NextRequestSource } from '../../../protocol/format/next-requests.js'
import { BufferedBytes } from '../../../protocol/stores/disk/disk-bytes.js'

it('a POM with very many dependencies and exclusions leads to a bounded number of small guesses', async () => {
  const named = (name: string) => `<groupId>x</groupId><artifactId>${name}</artifactId>`
  const dependencies = Array.from({ length: 3000 }, (_, i) => {
    const excluded = `<exclusions><exclusion>${named(`unwanted-${i}`)}</exclusion></exclusions>`
    return `<dependency>${named('library')}<version>1</version><classifier>c${i}</classifier>${excluded}</dependency>`
  })
  const pom = `<project>${named('app')}<version>1</version><dependencies>${dependencies.join('')}</dependencies></project>`
  const source: Omit<NextRequestSource, 'repository' | 'grammar'> = {
    path: 'x/app/1/app-1.pom',
    requirement: '',
    read: async () => new BufferedBytes(Buffer.from(pom), 'cache'),
    userAgent: '',
    reading: { client: 'guesses', signal: new AbortController().signal },
  }
  const requests = await readNextRequests(source as NextRequestSource)
  assert.equal(requests.length, 1000)
  assert.match(requests[0]?.requirement ?? '', /^x:unwanted-0 x:unwanted-1 /)
  assert.ok(requests.every(({ requirement = '' }) => requirement.length < 10_000))
})
