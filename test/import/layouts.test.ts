/**
 * Imports the formats that each product lays out in its own way: Alpine, Composer, conda, Git LFS, Hugging Face and Terraform. Artifactory
 * and Nexus are stand-ins, and Gitea is real.
 */
import assert from 'node:assert/strict'
import { cp, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { apkOf } from '../support/apk-package.js'
import { composerZip } from '../support/composer-package.js'
import { condaOf } from '../support/conda-package.js'
import type { TestFleet } from '../support/fleet.js'
import { importingFleet, TestImport } from '../support/importing.js'
import { lfsPath, pointerOf, storePath } from '../support/lfs-object.js'
import { type OciRegistry, ociRegistry } from '../support/oci-registry.js'
import { providerZip } from '../support/terraform.js'
import { zip } from '../support/zip-writer.js'
import { cairn, importAll, writeFiles } from './command.js'
import { basic } from './people-world.js'
import { artifactoryAnswers, local } from './products/artifactory.js'
import { BOSS, GITEA, type RunningGitea, startGitea } from './products/gitea.js'
import { hosted, nexusAnswers } from './products/nexus.js'
import { OLD_ADMINISTRATOR as auth, productServer } from './products/server.js'
import { notesOf, visitorOf } from './products/visitor.js'
import { assertFindings, verified } from './verifying.js'

type FilesByPath = Record<string, Buffer | string>

const APK = apkOf({ name: 'moss' })
const CONDA = condaOf({ name: 'moss', subdir: 'linux-64' })
const PHP = composerZip({ name: 'acme/moss' })
const MODULE = zip([{ name: 'main.tf', content: '' }])
const PROVIDER = providerZip('acme/moss')
const PROVIDER_FILE = 'terraform-provider-moss_1.0.0_linux_amd64.zip'

describe("importing other products' layouts", () => {
  let fleet: TestFleet
  let images: OciRegistry
  before(async () => {
    ;[fleet, images] = [await importingFleet(), await ociRegistry()]
  })
  after(() => Promise.allSettled([fleet.close(), images.close()]))

  const assertServed = async (root: string, files: FilesByPath) => {
    for (const [path, bytes] of Object.entries(files))
      assert.equal(await visitorOf(fleet).text(root + path), String(bytes), path)
  }
  const commitsOf = async (key: string) =>
    JSON.parse(await visitorOf(fleet).text(`${key}/api/models/acme/moss/commits/main`)).length
  const reportOf = async (job: TestImport) =>
    (await job.report())
      .map(({ path, reason }) => `${path}: ${reason}`)
      .sort()
      .join('\n')

  it("Artifactory's packages keep their addresses, and a model follows its newest upload", async (t) => {
    const upload = (folder: string, files: FilesByPath) =>
      Object.entries(files).map(([name, bytes]) => ({
        repo: 'huggingfaceml',
        file: `${folder}-01-01T00:00:00.000Z/${name}`,
        bytes,
      }))
    const described = { '.jfrog_huggingface_model_info.json': '{}' }
    const files = [
      { repo: 'alpine', file: 'v3.22/main/x86_64/moss-1.0-r0.apk', bytes: APK },
      { repo: 'alpine', file: 'v3.22/main/x86_64/APKINDEX.tar.gz', bytes: '' },
      { repo: 'composer', file: 'acme/moss/2.0.0/moss.zip', bytes: PHP },
      { repo: 'composer', file: 'moss.zip', bytes: PHP, properties: { 'composer.version': ['1.0.0'] } },
      { repo: 'composer', file: '.composer/packages.json', bytes: '' },
      { repo: 'conda', file: `team/${CONDA.path}`, bytes: CONDA.bytes },
      { repo: 'conda', file: 'team/linux-64/repodata.json.bz2', bytes: '' },
      { repo: 'gitlfs', file: storePath('moss'), bytes: 'moss' },
      { repo: 'gitlfs', file: storePath('fern'), bytes: 'damaged' },
      { repo: 'terraform', file: 'acme/net/aws/1.0.0.zip', bytes: MODULE },
      { repo: 'terraform', file: `acme/moss/1.0.0/${PROVIDER_FILE}`, bytes: PROVIDER },
      { repo: 'terraform', file: 'acme/moss/1.0.0/terraform-provider-moss_1.0.0_SHA256SUMS', bytes: '' },
      ...upload('models/acme/Moss/main/2023', { ...described, 'old.txt': 'old' }),
      ...upload('models/acme/Moss/main/2024', { ...described, 'a.txt': 'first', 'b/c.txt': 'twin', 'd.txt': 'twin' }),
      ...upload('models/acme/Moss/main/2025', { 'a.txt': 'second' }),
      ...upload('models/reed/main/2024', { ...described, 'a.txt': 'twin' }),
      ...upload('datasets/acme/ferns/v1/2024', { '.jfrog_huggingface_dataset_info.json': '{}', 'a.csv': 'rows' }),
    ]
    const types = ['Alpine', 'Composer', 'Conda', 'GitLfs', 'HuggingFaceML', 'Terraform']
    const remote = {
      ...local('php', 'Composer'),
      rclass: 'remote',
      url: 'https://forge.example',
      composerRegistryUrl: 'https://php.example/',
    }
    const answers = artifactoryAnswers(files, images, 'pro', [
      remote,
      ...types.map((type) => local(type.toLowerCase(), type)),
    ])
    let lost: string | undefined
    const server = await productServer((asked) => (lost && asked.path.endsWith(lost) ? undefined : answers(asked)))
    t.after(() => server.close())
    const job = new TestImport(fleet, 'artifactory')
    const done = await job.run({ address: server.url, auth })
    assert.match(notesOf(done), /clients need in \/etc\/apk\/keys/)
    assert.match(done.plan ?? '', /upstream_url: https:\/\/php\.example/)
    assert.match(
      await reportOf(job),
      /^models.*2025.*no complete upload.*\nobjects.*must have 7 bytes and the SHA-256.*$/,
    )
    const model = 'api/huggingfaceml/huggingfaceml/acme/Moss/resolve/main/'
    await assertServed('/artifactory/', {
      'alpine/v3.22/main/x86_64/moss-1.0-r0.apk': APK,
      'api/composer/composer/direct-dists/acme/moss/2.0.0/moss.zip': PHP,
      'composer/acme/moss/1.0.0/acme-moss-1.0.0.zip': PHP,
      [`api/conda/conda/team/${CONDA.path}`]: CONDA.bytes,
      [`api/lfs/gitlfs/${storePath('moss')}`]: 'moss',
      'terraform/acme/net/aws/1.0.0.zip': MODULE,
      [`terraform/acme/moss/1.0.0/${PROVIDER_FILE}`]: PROVIDER,
      'api/huggingfaceml/huggingfaceml/reed/resolve/main/a.txt': 'twin',
      [`${model}a.txt`]: 'first',
      [`${model}d.txt`]: 'twin',
      'api/huggingfaceml/huggingfaceml/datasets/acme/ferns/resolve/v1/a.csv': 'rows',
    })

    files.push(...upload('models/acme/Moss/main/2025', { ...described, 'b/c.txt': 'twin', 'late.txt': 'late' }))
    lost = 'late.txt'
    await job.round()
    assert.match(await reportOf(job), /a\.txt: Its revision was not committed: \S+late\.txt has not come/)
    await assertServed(`/artifactory/${model}`, { 'a.txt': 'first', 'd.txt': 'twin' })
    lost = undefined
    await job.round()
    assert.doesNotMatch(await reportOf(job), /Moss/)
    assert.equal(await commitsOf('huggingfaceml'), 2)
    await assertServed(`/artifactory/${model}`, { 'a.txt': 'second', 'b/c.txt': 'twin' })
    for (const gone of ['old.txt', 'd.txt'])
      assert.equal(await visitorOf(fleet).status(`/artifactory/${model}${gone}`), 404, gone)
  })

  it("Nexus's packages keep their addresses, and its indexes are passed over", async (t) => {
    const packages: Record<string, FilesByPath> = {
      alpine: { 'v3.22/main/x86_64/moss-1.0-r0.apk': APK },
      composer: { 'acme/moss/v1.0.0/acme-moss-v1.0.0.zip': PHP },
      conda: { [CONDA.path]: CONDA.bytes },
      gitlfs: { [pointerOf('moss').oid]: 'moss' },
      terraform: {
        'v1/modules/acme/net/aws/1.0.0/net.zip': MODULE,
        [`v1/providers/acme/moss/1.0.0/download/linux/amd64/${PROVIDER_FILE}`]: PROVIDER,
      },
    }
    const versions = [{ version: '1.0.0', protocols: ['6.0'], platforms: [{ os: 'linux', arch: 'amd64' }] }]
    const indexes: Record<string, FilesByPath> = {
      composer: { 'p2/acme/moss.json': '' },
      terraform: {
        'v1/providers/acme/moss/versions': JSON.stringify({ versions }),
        'v1/providers/acme/moss/1.0.0/download/linux/amd64': '',
      },
    }
    const formats = Object.keys(packages)
    const assets = Object.fromEntries(formats.map((one) => [`nx-${one}`, { ...packages[one], ...indexes[one] }]))
    const server = await productServer(
      nexusAnswers(
        assets,
        images,
        formats.map((one) => hosted(`nx-${one}`, one)),
      ),
    )
    t.after(() => server.close())
    const job = new TestImport(fleet, 'nexus')
    const { plan = '' } = await job.plan({ address: server.url, auth })
    await job.apply({ plan: plan?.replace('people: true', 'people: false') ?? '' })
    assert.equal(await reportOf(job), '')
    for (const [format, files] of Object.entries(packages)) await assertServed(`nx-${format}/`, files)
    await assertServed('nx-terraform/', { 'v1/providers/acme/moss/versions': JSON.stringify({ versions }) })
  })

  it('a folder with packages, stores of Git LFS and a cache of models is sorted by format, and verifies', async () => {
    const root = join(fleet.dir, 'primary', 'import', 'disk')
    const model = 'hub/models--acme--moss'
    await writeFiles(root, {
      'edge/main/x86_64/moss-1.0-r0.apk': APK,
      'edge/main/x86_64/APKINDEX.tar.gz': '',
      'android.apk': zip([{ name: 'AndroidManifest.xml' }]),
      'php/moss.zip': composerZip({ name: 'acme/moss', version: '1.0.0' }),
      [`channel/${CONDA.path}`]: CONDA.bytes,
      'channel/linux-64/repodata.json': '',
      [`game/.git/lfs/${storePath('moss')}`]: 'moss',
      [pointerOf('fern').oid.replace(/^(..)(..)/, 'gitea/lfs/$1/$2/')]: 'fern',
      'modules/acme/net/aws/1.0.0.zip': MODULE,
      'nameless.zip': MODULE,
      [`mirror/providers.example/acme/moss/${PROVIDER_FILE}`]: PROVIDER,
      [`${model}/refs/main`]: 'b'.repeat(40),
      [`${model}/blobs/1234`]: 'weights',
      [`${model}/snapshots/${'a'.repeat(40)}/old.txt`]: 'old',
      [`${model}/snapshots/${'b'.repeat(40)}/onnx/config.json`]: '{}',
    })
    await symlink('../../blobs/1234', join(root, model, 'snapshots', 'b'.repeat(40), 'model.bin'))
    const notes = notesOf(await importAll(fleet, 'disk', ['disk']))
    assert.match(notes, /android\.apk: It is no package.*\nnameless\.zip: A module.*\nhub.*aaaa\/: No file in refs/)
    assert.doesNotMatch(notes, /APKINDEX|repodata|blobs/)
    await assertServed('disk-', {
      'alpine/edge/main/x86_64/moss-1.0-r0.apk': APK,
      'composer/acme/moss/1.0.0/acme-moss-1.0.0.zip': composerZip({ name: 'acme/moss', version: '1.0.0' }),
      [`conda/${CONDA.path}`]: CONDA.bytes,
      [`gitlfs/${lfsPath('moss')}`]: 'moss',
      [`gitlfs/${lfsPath('fern')}`]: 'fern',
      'huggingface/acme/moss/resolve/main/model.bin': 'weights',
      'huggingface/acme/moss/resolve/main/onnx/config.json': '{}',
      'terraform/acme/net/aws/1.0.0.zip': MODULE,
      [`terraform/acme/moss/1.0.0/${PROVIDER_FILE}`]: PROVIDER,
    })
    assert.equal(await commitsOf('disk-huggingface'), 1)
    assertFindings(await verified(fleet, 'disk'), 0)
  })

  /** Imports a cache in which all models have the same two files. Returns its folder. */
  const importCache = async (name: string, models: string[], branch: string) => {
    const root = join(fleet.dir, 'primary', 'import', name)
    const files = { [`refs/${branch}`]: 'a', 'snapshots/a/config': 'first', 'snapshots/a/weights': 'weights' }
    for (const model of models) await writeFiles(join(root, `models--acme--${model}`), files)
    await importAll(fleet, name, [name])
    return root
  }

  it('verification compares the files of each branch, although Cairn has the same bytes elsewhere', async () => {
    const root = await importCache('twins', ['Moss', 'fern', 'reed'], 'release/1.0')
    assertFindings(await verified(fleet, 'twins'), 0)
    const base = '/repository/twins-huggingface'
    await fleet.api('DELETE', `${base}/api/repos/delete`, { organization: 'acme', name: 'fern' })
    for (const file of ['config', 'extra'])
      await fleet.api('PUT', `${base}/acme/moss/resolve/release%2F1.0/${file}`, {})
    await writeFiles(root, { 'models--acme--Moss/snapshots/a/new': 'weights' })
    const { sha } = JSON.parse(await visitorOf(fleet).text(`${base}/api/models/acme/reed/revision/release%2F1.0`))
    await fleet.api('POST', '/api/v1/rules/blocks', {
      format: 'huggingface',
      name: 'acme/reed',
      versions: sha,
      reason: 'Unsafe',
    })
    assertFindings(await verified(fleet, 'twins'), 8, [
      /^only_source \S+\/fern\//,
      /^only_source \S+\/reed\//,
      /^only_source \S+\/Moss\/resolve\/release~1\.0\/new:/,
      /^bytes \S+\/Moss\/\S+\/config:/,
      /^only_cairn \S+\/moss\/\S+\/extra:/,
    ])
  })

  it('a branch that loses files in a cache stays whole until they are back or their deletion is forced', async () => {
    const root = await importCache('cleaned', ['moss', 'fern'], 'main')
    const job = new TestImport(fleet, 'cleaned')
    const branch = (model: string) => `cleaned-huggingface/acme/${model}/resolve/main/`
    await writeFiles(join(root, 'models--acme--moss'), { 'refs/main': 'b', 'snapshots/b/config': 'second' })
    await rm(join(root, 'models--acme--fern'), { recursive: true })
    await job.round()
    assert.match(await reportOf(job), /moss\S+weights: The cache no longer has it/)
    for (const model of ['moss', 'fern']) await assertServed(branch(model), { config: 'first', weights: 'weights' })
    await writeFiles(root, { 'models--acme--moss/snapshots/b/weights': 'retrained' })
    await job.round()
    await assertServed(branch('moss'), { config: 'second', weights: 'retrained' })
    await cairn(fleet, ['import', 'round', 'cleaned', '--force-deletions'])
    assert.equal(await visitorOf(fleet).status(`${branch('fern')}weights`), 404)
  })

  const skip = !GITEA.command && 'gitea is not installed; .ci/registries installs it'
  describe('from Gitea', { skip }, () => {
    let gitea: RunningGitea
    before(async () => {
      gitea = await startGitea()
    })
    after(() => gitea?.close())

    it("a private object in Gitea's LFS server comes through a remote repository, and from Gitea's folder", async () => {
      const headers = { authorization: `Bearer ${gitea.token}`, 'content-type': 'application/json' }
      await fetch(`${gitea.url}api/v1/user/repos`, { method: 'POST', headers, body: '{"name":"game","private":true}' })
      const object = `${gitea.url}boss/game.git/info/lfs/objects/${pointerOf('reed').oid}/4`
      assert.equal(
        (
          await fetch(object, {
            method: 'PUT',
            headers: { authorization: basic(BOSS.username, BOSS.password) },
            body: 'reed',
          })
        ).status,
        200,
      )
      const remote = { repo_type: 'remote', upstream_url: `${gitea.url}boss/`, upstream_auth: BOSS }
      await fleet.api('POST', '/api/v1/repositories', { key: 'forge', format: 'gitlfs', ...remote })
      await cp(join(gitea.database, '../lfs'), join(fleet.dir, 'primary/import/lfs'), { recursive: true })
      await importAll(fleet, 'lfs', ['lfs', '--option', 'folder=game'])
      for (const server of ['forge/game.git/info/lfs/', 'lfs-gitlfs/game/']) {
        await assertServed(server, { [lfsPath('reed')]: 'reed' })
        assert.equal(await visitorOf(fleet).status(server + lfsPath('rush')), 404)
      }
    })

    it("Gitea's Alpine, Composer and conda packages keep their addresses, and one in an unusual branch is reported", async () => {
      const noarch = condaOf({ name: 'fern' })
      const uploads: [to: string, at: string, bytes: Buffer][] = [
        ['alpine/v3.22/main', 'alpine/v3.22/main/x86_64/moss-1.0-r0.apk', APK],
        ['alpine/v3.22/main', 'alpine/v3.22/main/aarch64/moss-1.0-r0.apk', apkOf({ name: 'moss', arch: 'aarch64' })],
        ['alpine/v3.22/main', 'alpine/v3.22/main/x86_64/fern-1.0-r0.apk', apkOf({ name: 'fern', arch: 'noarch' })],
        ['alpine/own/tools', 'alpine/own/tools/x86_64/moss-1.0-r0.apk', APK],
        ['composer?version=v1.0.0', 'composer/files/acme%2Fmoss/1.0.0/acme-moss.1.0.0.zip', PHP],
        [`conda/${CONDA.file}`, `conda/${CONDA.path}`, CONDA.bytes],
        [`conda/team/${noarch.file}`, `conda/team/${noarch.path}`, noarch.bytes],
      ]
      const [root, headers] = [`${gitea.url}api/packages/boss/`, { authorization: `Bearer ${gitea.token}` }]
      for (const [to, at, body] of uploads) {
        const reply = await fetch(root + to, { method: 'PUT', headers, body })
        assert.equal(reply.status, 201, `${to}: ${await reply.text()}`)
        assert.equal(await (await fetch(root + at)).text(), String(body), at)
      }
      const job = new TestImport(fleet, 'gitea')
      await job.run({ address: gitea.url, auth: BOSS })
      assert.match(await reportOf(job), /^moss-1\.0-r0\.apk: Gitea does not tell .*folders=.*$/)
      await job.run({ address: gitea.url, options: { folders: 'own/tools,v3.22/main' } })
      assert.equal(await reportOf(job), '')
      await assertServed('/api/packages/boss/', Object.fromEntries(uploads.map(([, at, bytes]) => [at, bytes])))
      assertFindings(await verified(fleet, 'gitea'), 0)
    })
  })
})
