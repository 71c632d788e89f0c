import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { CORE, CORE_FILES } from './core.js'
import { isLong } from './long.js'
import { shareOf } from './share.js'

const others = Array.from({ length: 50 }, (_, at) => `import/${at}.test.js`)
const files = [...CORE_FILES, ...others]
const times = Object.fromEntries(files.map((file) => [file, 10]))
const share = (room: number, seed = 'a', changed: string[] = []) =>
  shareOf({ files, changed, seed, times, seconds: 10 * (CORE_FILES.length + room) })

it('each kind of fault has a long test that exists', () => {
  for (const [kind, name] of Object.entries(CORE)) {
    assert.ok(existsSync(join(packageRoot(), 'test', `${name}.test.ts`)), kind)
    assert.ok(isLong(`${name}.test.js`), kind)
  }
})

it('a share has the core even if there is no time for it', () => {
  assert.deepEqual(share(-5), { core: CORE_FILES, changed: [], drawn: [], postponed: [] })
})

it('a share takes the newest changes before any other file, and names those that do not fit', () => {
  const changed = ['import/7.test.js', 'a-quick.test.js', 'import/3.test.js', 'import/9.test.js']
  assert.deepEqual(share(2, 'a', changed), {
    core: CORE_FILES,
    changed: ['import/7.test.js', 'import/3.test.js'],
    drawn: [],
    postponed: ['import/9.test.js'],
  })
  assert.equal(share(5, 'a', changed).drawn.length, 2)
})

it('one commit always draws the same files, and many commits draw all of them', () => {
  assert.deepEqual(share(10).drawn, share(10).drawn)
  const drawn = new Set(Array.from({ length: 40 }, (_, at) => share(10, String(at)).drawn).flat())
  assert.equal(drawn.size, others.length)
})
