/** Files that get a token are readable by their owner alone, and get their former mode back. */
import assert from 'node:assert/strict'
import { chmod, mkdtemp, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { readJournal } from '../../../deploy/connect/journal.js'
import { FilePlan } from '../../../deploy/connect/plan.js'
import { setupsOf } from '../../../deploy/connect/setups.js'
import { openUserFile, refuseSharedFile } from '../../../deploy/connect/user-file.js'
import type { Home } from '../../../deploy/platform/home.js'
import { formats } from '../../../formats/index.js'
import type { SettingsFile } from '../../../protocol/format/client-setup.js'
import { setupTarget, userMachine, writeFiles } from './laptop.js'

describe('files with tokens', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-private-'))
  })
  after(() => rm(folder, { recursive: true }))

  const newHome = async (): Promise<Home> => ({
    home: await mkdtemp(join(folder, 'home-')),
    environment: {},
    platform: 'linux',
  })
  const modeOf = async (path: string) => (await stat(path)).mode & 0o777
  /** Without files, it undoes. */
  function apply(home: Home, files?: SettingsFile[]): void {
    const journal = readJournal(home)
    const plan = new FilePlan(journal)
    if (files) plan.add(files)
    else for (const path of Object.keys(journal.files)) plan.restore(path)
    plan.apply(home, undefined)
  }
  async function npmrcOf(home: Home) {
    const path = join(home.home, '.npmrc')
    await writeFiles(home.home, { '.npmrc': 'fund=false\n' })
    await chmod(path, 0o664)
    const entry = (key: string): SettingsFile[] => [
      { path, syntax: 'ini', entries: [{ key: [key], text: `${key}=x` }] },
    ]
    return { path, withToken: entry('//a/:_authToken'), anonymous: entry('registry') }
  }

  it('every file of every client is made private if it gets a token, and no other one', async () => {
    const reading = setupTarget({
      base: 'https://n.example/repository/all',
      key: 'all',
      isPublic: false,
      token: 'SECRET',
    })
    const target = { ...reading, otherSites: ['https://m.example'], publishing: { token: 'SECRET', keys: ['own'] } }
    const setups = (await Promise.all(formats.map(setupsOf))).flat()
    // node-gyp has no way to log in.
    for (const { programs, preset, files } of setups.filter((one) => one.programs[0] !== 'node-gyp')) {
      const mirroredSite = preset === undefined ? undefined : { preset, addresses: ['https://a.example/'] }
      const plan = new FilePlan({ files: {}, folders: [] })
      for (const file of files({ ...target, mirroredSite }, userMachine({ home: folder, configHome: folder })))
        plan.add([file])
      for (const { file, edit, holdsToken } of plan.files) {
        const hasToken = ['SECRET', btoa('token:SECRET')].some((secret) => edit?.after.includes(secret))
        assert.equal(holdsToken, hasToken, `${programs[0]}: ${file.path}`)
      }
    }
  })

  it('a file is private exactly while it holds a token, also after its mode was widened', async () => {
    const home = await newHome()
    const { path, withToken, anonymous } = await npmrcOf(home)
    apply(home, anonymous)
    assert.equal(await modeOf(path), 0o664)
    apply(home, withToken)
    assert.equal(await modeOf(path), 0o600)
    await chmod(path, 0o644)
    apply(home, withToken)
    assert.equal(await modeOf(path), 0o600)
    apply(home, anonymous)
    assert.equal(await modeOf(path), 0o664)
  })

  it('a file stays private after an undo if the token has become a comment in it', async () => {
    const home = await newHome()
    const { path, withToken } = await npmrcOf(home)
    apply(home, withToken)
    await writeFiles(home.home, { '.npmrc': (await readFile(path, 'utf8')).replace('//a', '; //a') })
    apply(home)
    assert.equal(await modeOf(path), 0o600)
  })

  it('a file that is meant for all accounts gets no token', () => {
    const file = { path: '/etc/passwd', text: '', encoding: 'utf8', bom: '', isReadByOthers: true } as const
    assert.throws(() => refuseSharedFile(file), /other accounts read it/)
  })

  it('a profile of PowerShell 5.1 stays in UTF-16, and a signed one is left alone', async () => {
    const home = await newHome()
    const path = join(home.home, 'profile.ps1')
    const wide = (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')
    await writeFiles(home.home, { 'profile.ps1': wide('# Zoë\r\n'), 'signed.ps1': '# SIG # Begin signature block\r\n' })
    apply(home, [{ path, syntax: 'lines', entries: [{ key: ['line'], text: 'line' }] }])
    assert.deepEqual(await readFile(path), wide('# Zoë\r\nline\r\n'))
    apply(home)
    assert.deepEqual(await readFile(path), wide('# Zoë\r\n'))
    assert.throws(() => openUserFile(join(home.home, 'signed.ps1')), /signed script/)
  })
})
