/** The lock files of Python agree with each other, and requirements are read as pip reads them. */

import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { readLockFile } from '../../../deploy/lock/lock-file.js'
import { formats } from '../../../formats/index.js'
import { inShort, lockFilePath, savedOtherwise, writtenByTool } from '../kit-parts/lock-files.js'

describe("reading Python's lock files", () => {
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

  it('finds the same hashes in uv.lock, pylock.toml, poetry.lock and requirements.txt', async () => {
    const sumsOf = async (file: string, name: string): Promise<string[]> => {
      const { locked } = await readLockFile(lockFilePath('pypi', file), { format: 'pypi' })
      return (locked.find((one) => one.package === name)?.files ?? []).flatMap(({ sums }) => sums).sort()
    }
    const sums = await sumsOf('uv.lock', 'markupsafe')
    assert.equal(sums.length, 5)
    for (const file of ['pylock.toml', 'poetry.lock', 'requirements.txt'])
      assert.deepEqual(await sumsOf(file, 'markupsafe'), sums, file)
    assert.equal((await sumsOf('uv.lock', 'zope-interface')).length, 2)
    assert.deepEqual(await sumsOf('requirements.txt', 'zope-interface'), await sumsOf('uv.lock', 'zope-interface'))
  })

  it('requirements.txt and poetry.lock mean the same in every encoding and with all line ends', async () => {
    for (const name of ['requirements.txt', 'poetry.lock']) {
      const wanted = await readLockFile(lockFilePath('pypi', name), { format: 'pypi' })
      for (const content of savedOtherwise(writtenByTool('pypi', name).text))
        assert.deepEqual(await readLockFile(await write(name, content), { format: 'pypi' }), wanted, name)
    }
  })

  it('requirements are read as pip reads them, and each that names no version is reported', () => {
    const rows: [line: string, found: string, unchecked?: string][] = [
      ['a==1.0', 'a 1.0'],
      ['a (== 1.0)', 'a 1.0'],
      ['a [x, y] === 1.0', 'a 1.0'],
      ['a>=0.9,==1.0', 'a 1.0'],
      [
        `a==1.0 \\\n    --hash=sha256:${'A'.repeat(64)} \\\n    --hash=sha512:bb\n    # via c`,
        'a 1.0 sha256:aaaaaa sha512:bb',
      ],
      ['a==1.0 \\', 'a 1.0'],
      ['# a==1.0 \\\nb==2.0', 'b 2.0'],
      ['--pre\n-i https://example.test/simple\n--no-binary :all:', ''],
      ['a', '', 'a : It is not pinned to a version'],
      ['a>=3', '', 'a >=3: It is not pinned to a version'],
      ['a==1.*', '', 'a ==1.*: It is not pinned to a version'],
      ['a=1.2.0', '', 'a =1.2.0: It is not pinned to a version'],
      ['a=1.2.0=py37_0', '', 'a =1.2.0=py37_0: It is not pinned to a version'],
      ['a ; python_version == "3.8"', '', 'a : It is not pinned to a version'],
      ['a b', '', 'a b : This line is no requirement'],
      ['<<<<<<< HEAD', '', '<<<<<<< HEAD : This line is no requirement'],
      ['--requires a', '', '--requires a : This line is no requirement'],
    ]
    const reader = formats.find(({ name }) => name === 'pypi')?.lock?.files.find(({ name }) => name.test('a.txt'))
    for (const [line, found, reported = ''] of rows) {
      const { locked, elsewhere, unchecked = [] } = reader?.read(`${line}\n`) ?? assert.fail()
      const said = unchecked.map((one) => `${one.package} ${one.version}: ${one.reason}`).join()
      assert.deepEqual([locked.map(inShort).join(), said, elsewhere], [found, reported, []], line)
    }
  })

  it('follows included requirements and constraints, relative to the file that names them', async () => {
    await write('deep/base.txt', '-r "more of it.txt"\nb==2\nd\n-r ../requirements.txt\n')
    await write('deep/more of it.txt', 'c==3\n')
    await write('pins.txt', 'd==4\ne>=5\n')
    const text = 'a==1\nf>=6\n-r deep/base.txt\n--constraint=pins.txt\n-r https://example.test/g.txt\n'
    const { locked, unchecked } = await readLockFile(await write('requirements.txt', text), { format: 'pypi' })
    assert.deepEqual(locked.map(inShort).sort(), ['a 1', 'b 2', 'c 3', 'd 4'])
    assert.deepEqual(
      unchecked.map((one) => one.package),
      ['f', '-r https://example.test/g.txt'],
    )
    await rm(join(folder, 'pins.txt'))
    await assert.rejects(readLockFile(join(folder, 'requirements.txt'), { format: 'pypi' }), {
      kind: 'missing',
      message: /pins\.txt cannot be read/,
    })
  })
})
