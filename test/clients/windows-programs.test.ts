/** Starts programs with Windows's real Node, and the cmd.exe of Wine. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { writeFiles } from '../deploy/connect/laptop.js'
import { type WindowsLaptop, windowsLaptop, windowsPath, wine } from '../support/windows.js'
import { missing } from './client.js'

const PROGRAMS = fileURLToPath(new URL('../../deploy/platform/programs.js', import.meta.url))

describe('programs on Windows', missing(wine), () => {
  let folder: string
  let laptop: WindowsLaptop
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-windows-'))
    laptop = await windowsLaptop(folder)
  })
  after(() => rm(folder, { recursive: true, force: true }))

  it('a batch file gets its arguments as text, and a file in the working folder does not replace it', async () => {
    const args = ['plain', 'a b', '', 'x&y|z>w', '^1.0', 'C:\\a b\\', 'say "hi"', '"&echo broken', 'Zoë', '(a),b;c=d']
    await writeFiles(laptop.home, {
      'AppData/Roaming/npm/show.cmd': '@node "%~dp0\\show.js" %*\r\n',
      'AppData/Roaming/npm/show.js': 'console.log(JSON.stringify(process.argv.slice(2)))',
      'show.cmd': '@echo the wrong one\r\n',
      'start.mjs': `import { pathToFileURL } from 'node:url'
        const { startProgram } = await import(pathToFileURL(${JSON.stringify(windowsPath(PROGRAMS))}))
        const home = { environment: { ...process.env }, platform: process.platform }
        startProgram(${JSON.stringify(['show', ...args])}, home, { stdio: 'inherit' })`,
    })
    assert.equal((await laptop.run('node start.mjs')).output.trim(), JSON.stringify(args))
  })

  it('npm.cmd and the command cairn run in the profile of their own user', async () => {
    const { stdout } = await laptop.run('npm config get userconfig')
    assert.equal(stdout.trim(), windowsPath(join(laptop.home, '.npmrc')))
    assert.match((await laptop.run('cairn version')).output, /win32-x64/)
  })
})
