/** Packages that rpmbuild no longer makes, and those of other versions of rpm. What is refused is in bad-inputs.ts. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { firstDependencies } from '../../../formats/rpm/entry.js'
import type { RpmPackage } from '../../../formats/rpm/package.js'
import { RpmReader } from '../../../formats/rpm/reader.js'
import { assembled, rpmHeader, rpmPackage, type TagDraft } from '../../support/rpm-package.js'

async function read(bytes: Buffer, size = bytes.length): Promise<RpmPackage> {
  const buffer = Buffer.alloc(size)
  const reader = new RpmReader(
    // Overwrites each chunk when the next one is requested, as the server does.
    (async function* () {
      for (let at = 0; at < bytes.length; at += size) yield buffer.subarray(0, bytes.copy(buffer, 0, at, at + size))
    })(),
  )
  const { entry } = await reader.begin()
  const passed: Buffer[] = []
  for await (const chunk of reader.content()) passed.push(Buffer.from(chunk))
  assert.ok(Buffer.concat(passed).equals(bytes))
  return JSON.parse(entry)
}

const withTags = (...tags: TagDraft[]) => read(rpmPackage({ name: 'moss', tags }))

describe('the header of an RPM package', () => {
  it('is read correctly whatever the chunks', async () => {
    const bytes = rpmPackage({ name: 'moss', version: '1.0^git', epoch: 3 })
    const whole = await read(bytes)
    assert.deepEqual([whole.name, whole.epoch, whole.version], ['moss', 3, '1.0^git'])
    for (const size of [1, 7, 16, 95, 97, 300]) assert.deepEqual(await read(bytes, size), whole)
  })

  it('names the place of the main header in the file', async () => {
    const bytes = rpmPackage({ name: 'moss' })
    const { header } = await read(bytes)
    assert.equal(bytes.subarray(header.start, header.start + 4).toString('hex'), '8eade801')
    assert.equal(bytes.subarray(header.end).toString(), 'payload')
  })

  // What rpm 4.18 and createrepo_c 0.20 say about the same packages.
  const SOURCE: TagDraft = [1106, [1]]
  const kinds: [what: string, folder: string | undefined, more: TagDraft[], arch: string, sourceRpm: string][] = [
    ['without a source package, and with a file in a folder', '/usr/bin/', [], 'i386', '(none)'],
    ['without a source package and files', undefined, [], 'i386', '(none)'],
    ['without a source package, and with a file in no folder', '', [], 'src', ''],
    ['with the tag of source packages', '/usr/bin/', [SOURCE], 'src', ''],
  ]
  for (const [what, folder, more, arch, sourceRpm] of kinds)
    it(`tells source packages from others: ${what}`, async () => {
      const files: TagDraft[] = [
        [1116, [0]],
        [1117, ['moss']],
        [1118, [folder ?? '']],
      ]
      const tags = [...(folder === undefined ? [] : files), ...more]
      const about = await read(rpmPackage({ name: 'moss', arch: 'i386', isWithoutSource: true, tags }))
      assert.deepEqual([about.arch, about.sourceRpm], [arch, sourceRpm])
    })

  it('may have texts in an old encoding', async () => {
    const names: TagDraft[] = [1000, 1001, 1002, 1022].map((tag) => [tag, ['moss']])
    const main = rpmHeader([...names, [1004, ['caf?']]]).toString('latin1')
    const bytes = assembled(Buffer.from(main.replace('caf?', 'caf\xe9'), 'latin1'))
    assert.equal((await read(bytes)).summary, 'caf\xe9')
  })

  it('gives changes of one day different times, with the oldest first', async () => {
    const day = 1_796_126_400
    const { changes } = await withTags(
      [1080, [day, day, day, day - 86_400]],
      [1081, ['d', 'c', 'b ', 'a']],
      [1082, ['4', '3', '2', '1']],
    )
    assert.deepEqual(
      changes.map(({ at, author }) => [at - day, author]),
      [
        [-86_400, 'a'],
        [0, 'b'],
        [1, 'c'],
        [2, 'd'],
      ],
    )
  })
})

describe('the entry of an RPM package', () => {
  const names = ['plain', 'a,{', 'b],', 'c]},"files":', '],"requires":[{"name":', ',"dependencies":', 'last']
  const kind = (tags: number[]): TagDraft[] => {
    const [name = 0, flags = 0, version = 0] = tags
    return [
      [name, names.map((one) => `${name}${one}`)],
      [flags, names.map(() => 8)],
      [version, names],
    ]
  }

  it('the first dependencies of an RPM package are read correctly, also if their names look like JSON', async () => {
    const about = await withTags(...kind([1054, 1053, 1055]), ...kind([1049, 1048, 1050]))
    for (let most = 1; most <= names.length + 1; most++) {
      const { provides, conflicts = [], requires = [] } = about.dependencies
      assert.deepEqual([conflicts.length, requires.length], [names.length, names.length])
      assert.deepEqual(firstDependencies(JSON.stringify(about), most), {
        provides,
        conflicts: conflicts.slice(0, most),
        requires: requires.slice(0, most),
      })
    }
  })

  it("the dependencies of an upstream's RPM package are read, although its entry lists no files", () => {
    const requires = names.map((name) => ({ name }))
    const meta = JSON.stringify({ arch: 'noarch', dependencies: { requires } })
    assert.deepEqual(firstDependencies(meta, 3), { requires: requires.slice(0, 3) })
  })

  it('an RPM entry with empty lists, or without lists, gives no dependencies', async () => {
    const about = { ...(await withTags()), dependencies: {} }
    for (const meta of [JSON.stringify(about), '{"licence":"MIT"}', ''])
      assert.deepEqual(firstDependencies(meta, 5), {})
  })
})
