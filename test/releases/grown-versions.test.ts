/** Restores and promotions of packages that have changed in the meantime: versions with further files, new Git tags, released locks. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { lineShape, MANIFEST_NAME } from '../../protocol/stores/export/manifest.js'
import { apkOf } from '../support/apk-package.js'
import { condaOf } from '../support/conda-package.js'
import { debOf } from '../support/debian-package.js'
import { until } from '../support/fleet.js'
import { FORM_TYPE, uploadForm, wheel } from '../support/python-package.js'
import { providerPath, providerZip } from '../support/terraform.js'
import { StagedFleet } from './staged-fleet.js'

interface Growth {
  /** Three platforms, for each of which the version gets a file. */
  platforms: [string, string, string]
  upload(platform: string): [method: string, path: string, body: Uint8Array, type?: string]
  /** The path at which a file is deleted. */
  file(platform: string): string
  /** The index that names the file, and the text by which it does. */
  listed(platform: string): [path: string, text: string]
}

const wheelName = (platform: string) => `moss-1.0-py3-none-${platform}.whl`
const GROWING: Record<string, Growth> = {
  conda: {
    platforms: ['py311', 'py312', 'py313'],
    upload: (build) => ['PUT', `/noarch/moss-1.0.0-${build}.conda`, condaOf({ name: 'moss', build }).bytes],
    file: (build) => `/noarch/moss-1.0.0-${build}.conda`,
    listed: (build) => ['/noarch/repodata.json', `"build":"${build}"`],
  },
  pypi: {
    platforms: ['win32', 'win_amd64', 'win_arm64'],
    upload: (platform) => {
      const project = { name: 'moss', version: '1.0', requiresPython: `>=3.${platform.length}` }
      return ['POST', '/legacy/', uploadForm(wheel(project, { file: wheelName(platform) })), FORM_TYPE]
    },
    file: (platform) => `/moss/1.0/${wheelName(platform)}`,
    listed: (platform) => ['/simple/moss/', platform === 'win32' ? '=3.5' : wheelName(platform)],
  },
  alpine: {
    platforms: ['x86_64', 'aarch64', 'armv7'],
    upload: (arch) => ['PUT', '/edge/main', apkOf({ name: 'moss', arch })],
    file: (arch) => `/edge/main/${arch}/moss-1.0-r0.apk`,
    listed: (arch) => [`/edge/main/${arch}/APKINDEX.tar.gz`, 'P:moss'],
  },
  debian: {
    platforms: ['amd64', 'arm64', 'i386'],
    upload: (architecture) => ['PUT', '/pool/stable/main/upload', debOf({ package: 'moss', architecture })],
    file: (architecture) => `/pool/stable/main/moss/1.0/${architecture}`,
    listed: (architecture) => [`/dists/stable/main/binary-${architecture}/Packages.gz`, 'Package: moss'],
  },
  terraform: {
    platforms: ['linux_amd64', 'linux_arm64', 'darwin_arm64'],
    upload: (platform) => ['PUT', providerPath('acme/moss', '1.0.0', platform), providerZip('acme/moss', platform)],
    file: (platform) => providerPath('acme/moss', '1.0.0', platform),
    listed: (platform) => ['/v1/providers/acme/moss/1.0.0/download/linux/arm64/SHA256SUMS', `${platform}.zip`],
  },
}

describe('packages that have changed since a backup or a promotion', () => {
  let staged: StagedFleet
  let place: string
  let lock: string

  // biome-ignore lint/suspicious/noExplicitAny: the assertions check the replies
  const api = (method: string, path: string, body?: object): Promise<any> => staged.fleet.api(method, path, body)
  const finished = async ({ id }: { id: string }) => {
    await until(async () => !['waiting', 'running'].includes((await api('GET', `/api/v1/jobs/${id}`)).state))
    const { error, result } = await api('GET', `/api/v1/jobs/${id}`)
    assert.equal(error, null)
    return result
  }
  /** Returns the numbers of restored and of refused versions. */
  const restore = async (format: string) => {
    const recovery_key = (await readFile(join(staged.fleet.dir, 'key'), 'utf8')).trim()
    const job = await api('POST', '/api/v1/backups/restore-repository', { repository: `${format}-own`, recovery_key })
    const { restored, refused } = await finished(job)
    return [restored, refused]
  }
  const send = async (
    format: string,
    ...[method, path, body, type]: [string, string, Uint8Array?, (string | undefined)?]
  ) => {
    const headers = { authorization: staged.fleet.admin, ...(type && { 'content-type': type }) }
    const init = { method, headers, body: body ? Buffer.from(body) : null }
    const reply = await fetch(`${staged.fleet.primaryUrl}/repository/${format}-own${path}`, init)
    const bytes = Buffer.from(await reply.arrayBuffer())
    assert.ok(reply.ok, `${method} ${path}: ${bytes}`)
    return String(bytes[0] === 0x1f ? gunzipSync(bytes) : bytes)
  }
  const commitAndTag = async (key: string, tag: string) => {
    await staged.send('PUT', `${key}/acme/moss/resolve/main/file.txt`, tag)
    await api('POST', `/repository/${key}/api/models/acme/moss/tag/main`, { tag })
  }
  const gitTags = async (key: string) => {
    const { tags } = await api('GET', `/repository/${key}/api/models/acme/moss/refs`)
    return tags.map(({ name }: { name: string }) => name).sort()
  }
  const jar = (classifier: string) => `/g/moss/1.0/moss-1.0${classifier}.jar`

  before(async () => {
    place = await mkdtemp(join(tmpdir(), 'cairn-backups-'))
    const backups = { place, keep: { days: 7, weeks: 0, months: 0 }, alarmHours: 48 }
    staged = await StagedFleet.open({ primary: { backups } })
    await api('PATCH', '/api/v1/job-schedules/backup', { is_paused: true })
    await staged.admin.run('recovery create --out key')
    for (const format of [...Object.keys(GROWING), 'gitlfs', 'huggingface', 'generic'])
      await api('POST', '/api/v1/repositories', { key: `${format}-own`, format })
    await api('POST', '/api/v1/repositories', { key: 'maven-own', format: 'maven', allow_redeploy: true })
    for (const [format, { platforms, upload }] of Object.entries(GROWING))
      for (const platform of platforms.slice(0, 2)) await send(format, ...upload(platform))
    await send('maven', 'PUT', jar(''), Buffer.from('first'))
    await commitAndTag('huggingface-own', 'v1')
    lock = (await api('POST', '/repository/gitlfs-own/locks', { path: 'cover.psd' })).lock.id
    await writeFile(join(staged.fleet.dir, 'primary', 'version'), 'cairn primary 1\n')
    await finished(await api('POST', '/api/v1/jobs', { kind: 'backup' }))
  })
  after(async () => {
    await staged?.fleet.close()
    await rm(place, { recursive: true, force: true })
  })

  for (const [format, { platforms, upload, file, listed }] of Object.entries(GROWING))
    it(`a restore gives a grown version of ${format} its deleted file back, and changes nothing if none is missing`, async () => {
      await send(format, ...upload(platforms[2]))
      assert.deepEqual(await restore(format), [0, 0])
      await send(format, 'DELETE', file(platforms[0]))
      assert.deepEqual(await restore(format), [1, 0])
      await staged.fleet.settled()
      for (const [path, text] of platforms.map(listed))
        assert.ok((await send(format, 'GET', path)).includes(text), text)
    })

  it('an export tells when a file joined its version', async () => {
    await staged.admin.run('export exported conda-own')
    const text = await readFile(join(staged.fleet.dir, 'exported', MANIFEST_NAME), 'utf8')
    const lines = text
      .trim()
      .split('\n')
      .map((line) => lineShape.parse(JSON.parse(line)))
    const dates = lines.flatMap((line) =>
      line.kind === 'version' ? line.files.map(({ added_at = '' }) => added_at > line.published_at) : [],
    )
    assert.deepEqual(dates, [true, true, true])
  })

  it('a restore that may replace files keeps those that the version has gained', async () => {
    await send('maven', 'PUT', jar(''), Buffer.from('second'))
    await send('maven', 'PUT', jar('-sources'), Buffer.from('sources'))
    assert.deepEqual(await restore('maven'), [1, 0])
    assert.deepEqual(
      [await send('maven', 'GET', jar('')), await send('maven', 'GET', jar('-sources'))],
      ['first', 'sources'],
    )
  })

  it('a restore does not bring back a released lock', async () => {
    await api('POST', `/repository/gitlfs-own/locks/${lock}/unlock`, {})
    await restore('gitlfs')
    assert.deepEqual((await api('GET', '/repository/gitlfs-own/locks')).locks, [])
  })

  it('a restore brings back a Git tag of a model, and a later one stays a tag', async () => {
    await commitAndTag('huggingface-own', 'v2')
    await send('huggingface', 'DELETE', '/api/models/acme/moss/tag/v1')
    await restore('huggingface')
    assert.deepEqual(await gitTags('huggingface-own'), ['v1', 'v2'])
  })

  it('a path that a removed repository first used after the backup accepts only the same bytes', async () => {
    await staged.send('PUT', 'generic-own/late.txt', 'late')
    await api('DELETE', '/api/v1/repositories/generic-own?force=true')
    await restore('generic')
    await assert.rejects(staged.send('PUT', 'generic-own/late.txt', 'other'), /409/)
    await staged.send('PUT', 'generic-own/late.txt', 'late')
  })

  it('the Git tags of a model stay tags when they are promoted one after the other', async () => {
    await staged.stages('s', ['huggingface'])
    for (const tag of ['v1', 'v2']) {
      await commitAndTag('huggingface-s1', tag)
      await staged.send('PUT', 'huggingface-s1/acme/moss/resolve/main/file.txt', `after ${tag}`)
      await staged.admin.run(`release create ${tag} huggingface-s1/acme/moss@${tag}`)
      await staged.admin.run(`release promote ${tag}`)
    }
    assert.deepEqual(await gitTags('huggingface-s2'), ['v1', 'v2'])
  })
})
