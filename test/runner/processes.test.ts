import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { runFiles } from './processes.js'
import type { FileReport } from './reporter.js'

it('a test file that hangs is ended and named, and the files after it still run', async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-hang-'))
  context.after(() => rm(folder, { recursive: true, force: true }))
  const fileWith = async (name: string, body: string) => {
    await writeFile(join(folder, name), `import { it } from 'node:test'\nit('a test', ${body})`)
    return relative(join(packageRoot(), 'dist', 'test'), join(folder, name))
  }
  const hanging = await fileWith('hanging.mjs', '() => new Promise(() => setInterval(() => {}, 1000))')
  const sound = await fileWith('sound.mjs', '() => {}')
  const reports: FileReport[] = []
  await runFiles(
    { groups: [[hanging, sound]], atOnce: 1 },
    {
      env: { PATH: process.env.PATH },
      stop: context.signal,
      limitSeconds: (file) => (file === hanging ? 0 : 180),
      onEnd: (ended) => reports.push(...ended),
      onFailure: () => undefined,
    },
  )
  assert.deepEqual(
    reports.map(({ file, tests, failures }) => [file, tests, failures.map(({ error }) => error)]),
    [
      [hanging, 0, ['The file hung, and was ended after 0 s.']],
      [sound, 1, []],
    ],
  )
})
