/** pixi, micromamba and conda install from a static channel, laid out as conda-index writes it, whose packages lie at a CDN. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { program } from '../../clients/client.js'
import { type BuiltConda, type CondaDraft, condaOf, repodataOf } from '../../support/conda-package.js'
import { zstd } from '../../support/packing.js'
import { type StaticSite, staticSite } from '../../support/static-site.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine } from '../comparing/comparison.js'
import { CONDA, MICROMAMBA, PIXI, pixiProject, runConda } from './clients.js'

const SUBDIR = process.arch === 'arm64' ? 'linux-aarch64' : 'linux-64'
const PAGE = 'conda-mirror.md'
const NEEDED = ['_mutex', 'r-old.style', 'epoch', 'fern']
const PIXI_FILES = ['pixi.lock', '.pixi/envs/default/share']

interface ChannelDraft extends CondaDraft {
  /** Fields that only the index has. */
  patch?: Record<string, unknown>
  isRemoved?: true
  isV3?: true
}

const FIRST: ChannelDraft[] = [
  { name: 'app', subdir: SUBDIR, index: { depends: NEEDED, timestamp: 1.7e12 } },
  { name: '_mutex', version: '0.1', build: 'conda_forge', subdir: SUBDIR, isOld: true, index: { arch: null } },
  { name: 'r-old.style', version: '1.0_2', isOld: true, index: { noarch: true, timestamp: 1.5e9, license: '' } },
  { name: 'epoch', version: '2024.1' },
  { name: 'epoch', version: '1!0.5+local.1', build: 'cuda12.4_h1+x_0', patch: { future: { a: [1, null] } } },
  { name: 'fern', version: '1.0', isOld: true },
  { name: 'fern', version: '1.0', index: { license: 'Grüße & "Co"', purls: ['pkg:pypi/fern'] } },
  { name: 'fern', version: '1.0', build: 'debug', index: { build_number: 9, track_features: 'debug' } },
  { name: 'sumless', patch: { sha256: undefined, size: undefined, depends: undefined } },
  { name: 'modern', isV3: true, index: { depends: ['fern[version=">=1"]'] } },
  { name: 'app', subdir: 'osx-arm64', index: { depends: ['fern', '__osx >=11'] } },
]
const RELEASE: ChannelDraft[] = [
  { name: 'fern', version: '2.0' },
  { name: 'app', build: '1', subdir: SUBDIR, index: { build_number: 1, depends: ['fern', 'epoch'] } },
]

async function writeChannel({ put }: StaticSite, drafts: readonly ChannelDraft[]): Promise<void> {
  const builds = drafts.map((draft) => {
    const one = condaOf(draft)
    return { ...draft, ...one, record: { ...one.record, ...draft.patch } }
  })
  for (const { path, bytes } of builds) await put(path, bytes)
  const stemOf = ({ file }: BuiltConda) => file.replace('.conda', '')
  for (const subdir of ['noarch', SUBDIR, 'osx-arm64']) {
    const here = builds.filter(({ path }) => path.startsWith(subdir))
    const index = repodataOf(
      here.filter(({ isRemoved, isV3 }) => !isRemoved && !isV3),
      {
        info: { subdir, default_python_version: '2.7' },
        removed: here.flatMap(({ isRemoved, file }) => (isRemoved ? [file] : [])),
        v3: { conda: Object.fromEntries(here.flatMap((one) => (one.isV3 ? [[stemOf(one), one.record]] : []))) },
      },
    )
    await put(`${subdir}/repodata.json`, index)
    if (subdir !== 'noarch') await put(`${subdir}/repodata.json.zst`, zstd(index))
  }
  const notice = {
    id: '1',
    level: 'warning',
    message: 'Notice: this channel moves',
    expires_at: '2999-01-01T00:00:00Z',
  }
  await put('notices.json', JSON.stringify({ notices: [notice] }))
}

const installed = (machine: ComparedMachine, prefix: string, name: string) =>
  readFile(join(machine.project, prefix, 'share', `${name}.txt`), 'utf8')

async function create(machine: ComparedMachine, client: typeof CONDA, prefix: string, ...specs: string[]) {
  // conda names a channel by the path of its address, if that has one.
  machine.mask(`"${new URL(machine.url).pathname.slice(1, -1)}" has`, '"<registry>" has')
  const ran = await runConda(machine, client, ['create', '--yes', '--prefix', `./${prefix}`, ...specs])
  const list = client === CONDA ? ['list'] : ['env', 'export']
  await runConda(machine, client, [...list, '--prefix', `./${prefix}`, '--explicit', '--md5'], { isListing: true })
  return ran
}

compare({
  format: 'conda',
  title: 'pixi, micromamba and conda install odd packages from a channel that changes',
  clients: [CONDA, MICROMAMBA, PIXI, program('bzip2')],
  upstream: async (folder) => {
    const site = await staticSite(folder, /\.(?:conda|bz2)$/)
    await writeChannel(site, FIRST)
    return site
  },
  steps: [
    {
      title: 'pixi locks two platforms, and installs one',
      run: async (machine) => {
        const dependencies = { app: '*', sumless: '*', modern: '*' }
        await machine.write({ 'pixi.toml': pixiProject(machine.url, [SUBDIR, 'osx-arm64'], dependencies) })
        await runConda(machine, PIXI, ['install'])
        assert.equal(await installed(machine, '.pixi/envs/default', 'epoch'), '1!0.5+local.1 cuda12.4_h1+x_0')
      },
      files: PIXI_FILES,
    },
    {
      title: 'micromamba installs, and fails for a package that does not exist',
      run: async (machine) => {
        await create(machine, MICROMAMBA, 'first', 'app', 'sumless')
        await runConda(machine, MICROMAMBA, ['create', '--yes', '--prefix', './none', 'absent'], { fails: true })
      },
      files: ['first/share'],
    },
    {
      title: 'conda installs, and shows the notice of the channel',
      run: async (machine) =>
        assert.match((await create(machine, CONDA, 'second', 'app')).output, /this channel moves/),
      files: ['second/share'],
    },
    {
      title: 'pixi and micromamba update to a release and a further build',
      change: (site) => writeChannel(site, [...FIRST, ...RELEASE]),
      run: async (machine) => {
        await runConda(machine, PIXI, ['update'])
        await runConda(machine, PIXI, ['install'])
        await create(machine, MICROMAMBA, 'third', 'app')
        assert.equal(await installed(machine, 'third', 'fern'), '2.0 0')
      },
      files: [...PIXI_FILES, 'third/share'],
    },
    {
      title: 'a lock file still installs a build that was removed, and a patched record changes the next solution',
      change: (site) =>
        writeChannel(site, [
          ...FIRST,
          { ...(RELEASE[0] as ChannelDraft), isRemoved: true },
          { ...(RELEASE[1] as ChannelDraft), patch: { depends: ['fern', 'epoch <2025'] } },
        ]),
      run: async (machine) => {
        await runConda(machine, PIXI, ['clean', 'cache', '--conda', '--yes'])
        await runConda(machine, PIXI, ['reinstall', '--frozen'])
        assert.equal(await installed(machine, '.pixi/envs/default', 'fern'), '2.0 0')
        await create(machine, MICROMAMBA, 'fourth', 'app')
        assert.equal(await installed(machine, 'fourth', 'epoch'), '2024.1 0')
      },
      files: [...PIXI_FILES, 'fourth/share'],
    },
    {
      title: 'pixi’s mirrors keep the name of the channel in the lock file',
      isOnNewMachine: true,
      run: async (machine, site) => {
        // Nothing is requested at this address, and the upstream would answer 404.
        const named = `${site.url.replace('127.0.0.1', 'localhost')}named`
        await machine.write({
          'pixi.toml': pixiProject(named, [SUBDIR], { app: '*' }),
          '.pixi/config.toml': `[mirrors]\n"${named}" = ["${machine.url}"]\n`,
        })
        await runConda(machine, PIXI, ['install'])
        assert.ok((await readFile(join(machine.project, 'pixi.lock'), 'utf8')).includes(`${named}/noarch/fern-1.0-0`))
      },
      files: PIXI_FILES,
    },
    {
      title: 'conda finds a channel by its name in custom_channels',
      run: async (machine) => {
        const [, server, name = 'unused'] = /^(.*\/repository)\/(.*)\/$/.exec(machine.url) ?? []
        await machine.write({ '../home/.condarc': `custom_channels: { ${name}: "${server ?? machine.url}" }\n` })
        const args = [
          'create',
          `--channel=${server ? name : machine.url}`,
          '--override-channels',
          '--yes',
          '--prefix',
          './fifth',
          'fern',
        ]
        await runConda(machine, CONDA, args, { variables: { CONDA_NUMBER_CHANNEL_NOTICES: '0' } })
      },
      files: ['fifth/share'],
    },
    {
      title: 'a build is uploaded again with other bytes',
      isOnNewMachine: true,
      change: (site) => writeChannel(site, [{ name: 'epoch', version: '2024.1', content: 'replaced' }]),
      run: async (machine) => {
        await machine.write({ 'pixi.toml': pixiProject(machine.url, [SUBDIR], { epoch: '*' }) })
        await runConda(machine, PIXI, ['install', '--quiet'])
      },
      files: ['pixi.lock'],
    },
  ],
  differences: [
    { matches: /^(?:exit code|output) of `pixi install --quiet`/, page: PAGE, says: 'other bytes' },
    {
      matches: /^output of `micromamba env export .*: . <registry>\/noarch\/fern-1\.0-0\./,
      page: PAGE,
      says: 'in both forms',
    },
  ],
})
