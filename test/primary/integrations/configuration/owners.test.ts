/** Several teams, and people who work by hand: no file prunes what is another's, and no right outlasts its entry in silence. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { type ApplySite, applySite } from './site.js'

describe('cairn apply beside other files and changes by hand', () => {
  let site: ApplySite
  before(async () => {
    site = await applySite()
    await post('/repositories', { key: 'shelf', format: 'generic' })
  })
  after(() => site.close())
  const post = (path: string, body: object) => site.api('POST', `/api/v1${path}`, body)
  const groups = (...names: string[]) => `groups: ${JSON.stringify(names.map((name) => ({ name })))}`
  const grantTo = (user: string, more = '') => `grants: [{user: ${user}, repository: shelf, role: reader${more}}]`
  const grantOf = async (user: string) =>
    `/api/v1/grants/${Object((await site.get(`/grants?user=${user}`)).items)[0].id}`
  const dryRun = async (file: string) => {
    const { code, out } = await site.run(file, '--dry-run')
    return `${code} ${out}`
  }

  it('a file with an owner does not prune what another team has applied from the same path without one', async () => {
    await site.apply('work.yaml', groups('a1', 'a2', 'common'))
    const out = await site.apply('work.yaml', `owner: team-b\n${groups('b1', 'common')}`, '--prune')
    assert.match(
      out,
      /without an owner were applied from this path.*group a1, group a2\n1 created, 0 updated, 0 removed/,
    )
  })

  it('a file that begins to name its owner still prunes what it made under its path', async () => {
    await site.apply('grown.yaml', groups('g1', 'g2'))
    assert.match(await site.apply('grown.yaml', `owner: grown\n${groups('g1')}`, '--prune'), /^- group g2$/m)
  })

  it('a file without an owner does not prune under a path of whose resources it describes none', async () => {
    await site.apply('container.yaml', groups('c1', 'c2'), '--prune')
    assert.match(await site.refused('container.yaml', groups('d1'), '--prune'), /Pruning needs a named owner/)
    assert.match(await site.apply('container.yaml', groups('d1'), '--prune', '--take-over'), /2 removed/)
  })

  it('a renewed export that could not adopt a grant goes on telling of it after its entry is deleted', async () => {
    await post('/users', { username: 'leaver' })
    const exported = async () => `owner: ${(await site.get('/configuration')).owner}\nadopt: true\nprune: true\n`
    const first = (await exported()) + grantTo('leaver')
    await site.apply('laptop.yaml', first)
    const head = await exported()
    assert.match(
      await site.apply('runner.yaml', head + grantTo('leaver')),
      /To replace it, apply with --owner export-1/,
    )
    await site.apply('laptop.yaml', first)
    await site.apply('runner.yaml', head)
    assert.match(
      await dryRun('runner.yaml'),
      /^8 The grant to user leaver on shelf .*belongs to export-1.*1 left over/s,
    )

    await site.apply('runner.yaml', head + grantTo('leaver', ', adopt: false'))
    await site.apply('runner.yaml', head)
    assert.match(await dryRun('runner.yaml'), /^0 No changes/)
  })

  it('a grant that was made again by hand is left over when its entry is deleted', async () => {
    await post('/users', { username: 'again' })
    const head = 'owner: again\nprune: true\n'
    await site.apply('again.yaml', head + grantTo('again'))
    await site.api('DELETE', await grantOf('again'))
    await post('/grants', { user: 'again', repository: 'shelf', role: 'maintainer' })
    await site.apply('unrelated.yaml', groups('unrelated'))
    await site.apply('again.yaml', head)
    assert.match(await dryRun('again.yaml'), /^8 The grant to user again on shelf .*by hand.*1 left over/s)

    await site.apply('again.yaml', head + grantTo('again', ', absent: true'))
    assert.match(await dryRun('again.yaml'), /^0 /)
  })

  it('a described grant whose path was widened by hand is left over beside the one that the file makes again', async () => {
    await post('/users', { username: 'wide' })
    const text = `owner: wide\nprune: true\n${grantTo('wide', ', path: docs')}`
    await site.apply('wide.yaml', text)
    await site.api('PATCH', await grantOf('wide'), { path: '' })
    await site.apply('wide.yaml', text)
    assert.match(await dryRun('wide.yaml'), /^8 The grant to user wide on shelf .*by hand.*1 left over/s)
  })

  it('a project that the file has not adopted is left over as long as it has members', async () => {
    await post('/users', { username: 'member' })
    await post('/projects', { key: 'found' })
    const head = 'owner: project\nprune: true\n'
    await site.apply('project.yaml', `${head}projects: [{key: found, members: [{user: member, role: developer}]}]`)
    await site.apply('project.yaml', head)
    assert.match(await dryRun('project.yaml'), /^8 The project found .*1 left over/s)

    await site.api('DELETE', '/api/v1/projects/found/users/member')
    assert.match(await dryRun('project.yaml'), /^0 /)
  })

  it('a grant that is left over moves to the next file that describes it', async () => {
    await post('/users', { username: 'mover' })
    await post('/grants', { user: 'mover', repository: 'shelf', role: 'reader' })
    const head = 'owner: from\nprune: true\n'
    await site.apply('from.yaml', head + grantTo('mover'))
    await site.apply('from.yaml', head)
    assert.match(await site.apply('to.yaml', grantTo('mover').replace('reader', 'developer')), /1 updated/)
    assert.match(await dryRun('from.yaml'), /^0 No changes/)
  })

  it('the removal of one of two grants with the same name shows which one goes', async () => {
    await post('/users', { username: 'twice' })
    const text = `owner: twice
repositories: [{key: twice, format: generic, complete_grants: true}]
grants: [{user: twice, repository: twice, role: reader}]`
    await site.apply('twice.yaml', text)
    await post('/grants', { user: 'twice', repository: 'twice', role: 'maintainer' })
    assert.match(await dryRun('twice.yaml'), /^8 - grant to user twice on twice\n {4}role: "maintainer"\n0 to create/)
  })
})
