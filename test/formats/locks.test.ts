/** The lock files of every kit, valid and invalid, and what is the same for all formats. */

import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { readLockFile } from '../../deploy/lock/lock-file.js'
import { formats } from '../../formats/index.js'
import { readersFor } from '../../protocol/format/lock-file.js'
import { inShort, lockFilePath, savedOtherwise } from './kit-parts/lock-files.js'
import { kits } from './kits.js'

describe('reading lock files', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-locks-'))
  })
  after(() => rm(folder, { recursive: true }))
  const write = async (file: string, content: string | Buffer): Promise<string> => {
    await mkdir(dirname(join(folder, file)), { recursive: true })
    await writeFile(join(folder, file), content)
    return join(folder, file)
  }

  for (const { format, lockFiles } of kits) {
    const { samples = [], refused = [] } = lockFiles?.() ?? {}
    for (const { name, text, what, platform, found, elsewhere = [], unchecked = [] } of samples)
      it(`${format} reads ${name}${what ? ` with ${what}` : ''}${platform ? ` for ${platform}` : ''}`, async () => {
        const content = await readLockFile(await write(name, text), { format, platform })
        assert.deepEqual(content.locked.map(inShort).sort(), found.toSorted())
        assert.deepEqual(content.elsewhere, elsewhere)
        assert.deepEqual(
          content.unchecked.map((one) => one.package),
          unchecked,
        )
      })

    for (const [name, text] of refused)
      it(`${format} refuses ${name} with ${text.slice(0, 20)}`, () => {
        const lock = formats.find((one) => one.name === format)?.lock ?? assert.fail(`${format} has no lock files`)
        const [reader = assert.fail(`${name} is no lock file of ${format}`)] = readersFor(lock, name)
        assert.throws(() => reader.read(text), { kind: 'invalid' })
      })
  }

  it('a lock file means the same in every encoding and with all line ends', async () => {
    for (const { format, lockFiles } of kits)
      for (const { name, text } of lockFiles?.().samples ?? []) {
        const wanted = await readLockFile(await write(name, text), { format })
        for (const content of savedOtherwise(text))
          assert.deepEqual(await readLockFile(await write(name, content), { format }), wanted, name)
      }
  })

  it('a file without any version is an error, and so is a binary one', async () => {
    for (const [format, file, text] of [
      ['pypi', 'requirements.txt', ''],
      ['pypi', 'requirements.txt', '# nothing\n--pre\n'],
      ['go', 'go.sum', ''],
      ['npm', 'package-lock.json', '{"lockfileVersion":3,"packages":{}}'],
      ['rubygems', 'Gemfile.lock', 'DEPENDENCIES\n  moss\n'],
    ] as const)
      await assert.rejects(readLockFile(await write(file, text), { format }), {
        kind: 'missing',
        code: 'no_versions',
        message: /^No version of a package was found in .*, so nothing was checked$/,
      })
    const binary = await write('requirements.txt', Buffer.from('a==1\n', 'utf16le'))
    await assert.rejects(readLockFile(binary, { format: 'pypi' }), { message: /requirements\.txt is no text/ })
  })

  it('reports a file name that no lock file has, and accepts another name in its place', async () => {
    await assert.rejects(readLockFile(lockFilePath('npm', 'yarn-v1.lock'), { format: 'cargo' }), {
      code: 'usage',
      message: /yarn-v1.lock is not called like a lock file of cargo \(Cargo.lock\)/,
    })
    const text = await readFile(lockFilePath('cargo', 'Cargo-v4.lock'), 'utf8')
    assert.match(text, /itoa/)
    const { locked } = await readLockFile(lockFilePath('cargo', 'Cargo-v4.lock'), {
      format: 'cargo',
      name: 'Cargo.lock',
    })
    assert.equal(locked.length, 2)
  })
})
