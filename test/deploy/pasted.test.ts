/** The instructions for installing stay those that tests run. Most of these tests need an engine or a cluster, and this one does not. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { manualBlock, manualBlocks } from '../support/manual-blocks.js'

const read = (path: string): string => readFileSync(join(packageRoot(), path), 'utf8')

it('every block of commands on the pages about installing is pasted by a test', () => {
  const platforms = readdirSync(join(packageRoot(), 'test/platforms')).filter((name) => name.endsWith('.test.ts'))
  const sources = [
    '.ci/platforms',
    'test/deploy/package.test.ts',
    'test/clients/bare-machine.test.ts',
    'test/clients/offices.ts',
    'test/clients/one-name.test.ts',
    'test/clients/new-office.test.ts',
    ...platforms.map((name) => `test/platforms/${name}`),
  ]
  const pasted = sources.flatMap((path) => [...read(path).matchAll(/manualBlock\('(.+?)'\)/g)].map(([, name]) => name))
  assert.deepEqual([...new Set(pasted)].sort(), [...manualBlocks().keys()].sort())
})

it('the head of the Dockerfile has the same commands as the manual', () => {
  const lines = [1, 2, 3].flatMap((number) => manualBlock(`install: Docker ${number}`).trim().split('\n'))
  assert.deepEqual(
    read('deploy/Dockerfile').match(/(?<=^# {5})(?!--).+/gm),
    [...new Set(lines)].filter((line) => !line.startsWith('docker logs')),
  )
})
