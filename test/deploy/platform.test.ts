/** What differs between the systems, tried on this one. test/clients/windows*.test.ts run Windows's own Node. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { machineClients } from '../../deploy/connect/installed.js'
import { isFileName } from '../../deploy/platform/file-names.js'
import { cairnFolder, type Home, withVariables } from '../../deploy/platform/home.js'
import { onlyInherits, restrictAccessList } from '../../deploy/platform/private-file.js'
import { findProgram, invocation } from '../../deploy/platform/programs.js'
import type { Terminal } from '../../deploy/terminal.js'
import { writeFiles } from './connect/laptop.js'
import { cairn } from './scripted.js'

describe('acting as Windows', () => {
  let folder: string
  const windows = (environment: Home['environment'] = {}): Home => ({ platform: 'win32', home: folder, environment })
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-platform-'))
  })
  after(() => rm(folder, { recursive: true }))

  it("Cairn's folder is below APPDATA, unless an earlier version has left a log-in in .config", async () => {
    assert.equal(cairnFolder(windows({ AppData: '/roaming' })), '/roaming/cairn')
    assert.equal(
      cairnFolder({ ...windows({ APPDATA: '/roaming' }), platform: 'darwin' }),
      join(folder, '.config/cairn'),
    )
    await writeFiles(folder, { '.config/cairn/credentials.json': '{}' })
    assert.equal(cairnFolder(windows({ APPDATA: '/roaming' })), join(folder, '.config/cairn'))
  })

  it('a program is found by Path and PATHEXT, and not as the shell script beside it', async () => {
    await writeFiles(folder, { 'a/npm': '', 'a/npm.ps1': '', 'b c/npm.cmd': '', 'b c/npm.exe': '' })
    const Path = `.;${folder}/a;;"${folder}/b c"`
    assert.equal(findProgram('npm', windows({ Path })), join(folder, 'b c/npm.exe'))
    assert.equal(findProgram('npm', windows({ Path, PATHEXT: '.PS1;.CMD;.EXE' })), join(folder, 'b c/npm.cmd'))
    assert.equal(findProgram('yarn', windows({ Path })), undefined)
  })

  it('tools that do not exist on Windows are not connected in advance, so the check does not miss them', async () => {
    const names = async (home: Home) =>
      (await machineClients(undefined, [], { ...home, folder } as Terminal)).map(({ name }) => name)
    const onWindows = await names(windows())
    const elsewhere = await names({ ...windows(), platform: 'darwin' })
    assert.deepEqual(
      elsewhere.filter((name) => !onWindows.includes(name)),
      ['nvm', 'brew'],
    )
  })

  it('a variable replaces its other spellings, which would otherwise win', () => {
    const environment = withVariables(windows({ NPM_CONFIG_REGISTRY: 'old', Path: 'p' }), {
      npm_config_registry: 'new',
    })
    assert.deepEqual(environment, { Path: 'p', npm_config_registry: 'new' })
  })

  it('a batch file gets no expanded variable, and no line break', () => {
    assert.equal(invocation('a.cmd', ['%OS%'], windows()).args.at(-1), '""a.cmd" "%%cd:~,%OS%%cd:~,%""')
    assert.throws(() => invocation('a.BAT', ['x\ncalc'], windows()), /line break/)
  })

  it('an access list is replaced by one entry for the number of the account', () => {
    const calls: string[] = []
    restrictAccessList('f', false, (name, args) => {
      calls.push([name, ...args].join(' '))
      return '"firma\\zo\uFFFD","S-1-5-21-1-2-3-1001"\r\n'
    })
    assert.deepEqual(calls.slice(1), [
      'icacls.exe f /reset /q',
      'icacls.exe f /inheritance:r /grant:r *S-1-5-21-1-2-3-1001:F /q',
    ])
  })

  it('only an access list without entries of its own counts as inherited', () => {
    const inherited = 'C:\\a\\.npmrc NT-AUTORITÄT\\SYSTEM:(I)(F)\r\n    FIRMA\\zoe:(I)(F)\r\n'
    const listings = [inherited, `${inherited}    Jeder:(R)\r\n`, '']
    assert.deepEqual(
      listings.map((listing) => onlyInherits('f', () => listing)),
      [true, false, false],
    )
  })

  it('cairn get refuses names that Windows forbids, or that would leave the folder', async () => {
    for (const name of ['..\\up.bat', 'C:evil', 'a.txt:stream', 'NUL', 'com1.tar.gz', 'a.', 'a?', '..'])
      assert.equal(isFileName(name, 'win32'), false, name)
    for (const name of ['console.log', '.npmrc', 'Zoë 1.0.zip']) assert.equal(isFileName(name, 'win32'), true, name)
    assert.equal(isFileName('sha256:abc', 'linux'), true)
    const { code, err } = await cairn(['get', 'files/a:b', '--url', 'http://127.0.0.1:1'], {
      folder,
      platform: 'win32',
    })
    assert.deepEqual(
      [code, err.trim()],
      [2, 'cairn: No file can have the name "a:b" on this machine; give it another one with --output'],
    )
  })
})
