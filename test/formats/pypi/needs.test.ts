import assert from 'node:assert/strict'
import { it } from 'node:test'
import { readDependencies } from '../../../formats/pypi/needs.js'
import type { DependencySource } from '../../../protocol/format/dependencies.js'
import { bytesOf } from '../../support/go-module.js'
import { wheel } from '../../support/python-package.js'

it('only a few wheels are open at a time while the requirements of many versions are read', async () => {
  const { file, bytes } = wheel({ name: 'big', version: '1.0.0', requires: ['small>=1'] })
  let [open, mostOpen] = [0, 0]
  const source = {
    files: async () => [{ path: `big/${file}` }],
    reading: { client: 'test', signal: new AbortController().signal },
    repository: {
      open: async () => {
        mostOpen = Math.max(mostOpen, ++open)
        return bytesOf(bytes)
      },
    },
  } as unknown as DependencySource
  const read = async () => {
    const found = await readDependencies(source)
    open--
    return found?.dependencies.map(({ name }) => name)
  }
  assert.deepEqual(await Promise.all(Array.from({ length: 32 }, read)), Array(32).fill(['small']))
  assert.ok(mostOpen <= 8, `${mostOpen} wheels were open`)
})
