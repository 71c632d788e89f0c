/** Files have the last word: consequences, adoption, removal, complete grants, piped files, Markdown, and interrupted runs. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { text as textOf } from 'node:stream/consumers'
import { after, before, describe, it, type TestContext } from 'node:test'
import pg from 'pg'
import { PROGRAM } from '../../../../bench/rig/cairn.js'
import { until } from '../../../support/fleet.js'
import { type ApplySite, applySite } from './site.js'

describe('cairn apply as the authority', () => {
  let site: ApplySite
  before(async () => {
    site = await applySite()
  })
  after(() => site.close())
  const post = (path: string, body: object) => site.api('POST', `/api/v1${path}`, body)
  const isMissing = (path: string) => assert.rejects(site.get(path), /404/)
  const grantsOn = async (key: string): Promise<string[]> =>
    Object((await site.get(`/repositories/${key}/grants`)).items)
      .map(({ effect, user }: Record<string, string>) => `${effect} ${user}`)
      .sort()

  it("the dry run of a stage shows the repositories that it creates and seals, and it seals no other owner's", async () => {
    await site.apply('theirs.yaml', 'owner: theirs\nrepositories: [{key: files-qa, format: generic}]')
    const dev = `owner: ours
repositories: [{key: npm-dev, format: npm, quota: 1kB}, {key: files-dev, format: generic}]
stages:
  - {name: dev, repositories: [npm-dev, files-dev]}`
    await site.apply('stages.yaml', dev)
    const errors = await site.refused('stages.yaml', `${dev}\n  - {name: qa, after: dev, sealed: true}`)
    assert.match(errors, /also change stage, sealed of the repository files-qa, which belongs to theirs/)
    const { out } = await site.run('stages.yaml', '--dry-run', '--take-over')
    assert.equal(
      out,
      `+ stage qa
    after: "dev"
    sealed: true
    repositories: ["files-qa","npm-qa"]
~ repository files-qa (as a consequence)
    stage: null -> "qa"
    sealed: false -> true
+ repository npm-qa (as a consequence)
    format: "npm"
    quota_bytes: 1000
    stage: "qa"
    sealed: true
2 to create, 1 to update, 0 to remove, 3 unchanged
`,
    )
    await isMissing('/repositories/npm-qa')
  })

  it('a file prunes a grant that existed before only if it has adopted it', async () => {
    await post('/repositories', { key: 'pay', format: 'generic' })
    await post('/users', { username: 'leaver' })
    await post('/grants', { user: 'leaver', repository: 'pay', actions: ['read'] })
    const head = 'owner: pay\nprune: true\n'
    const grant = 'grants: [{user: leaver, repository: pay, actions: [read]}]'
    await site.apply('pay.yaml', head + grant)
    assert.match(await site.apply('pay.yaml', head), /neither made nor adopted it.*absent: true.*\nNo changes/)
    assert.match(await site.apply('pay.yaml', `${head}adopt: true\n${grant}`), /adopt these.*grant to user leaver/)
    assert.match(await site.apply('pay.yaml', head), /^- grant to user leaver on pay\n/)
    assert.deepEqual(await grantsOn('pay'), [])
  })

  it('a grant that has left a pruning file and still gives access is a difference until somebody decides', async () => {
    await post('/repositories', { key: 'plans', format: 'generic' })
    await post('/users', { username: 'stayer' })
    await post('/grants', { user: 'stayer', repository: 'plans', role: 'reader' })
    const head = 'owner: plans\nprune: true\n'
    const described = (more = '') => `${head}grants: [{user: stayer, repository: plans, role: reader${more}}]`
    await site.apply('plans.yaml', `${described()}\nrepositories: [{key: plans, format: generic}]`)
    for (let run = 0; run < 2; run++) await site.apply('plans.yaml', head)
    const { code, out } = await site.run('plans.yaml', '--dry-run')
    assert.equal(code, 8)
    assert.match(out, /^The grant to user stayer on plans .*"adopt: false"\nNo changes, 0 unchanged, 1 left over\n$/)

    await site.apply('plans.yaml', described(', adopt: false'))
    await site.apply('plans.yaml', head)
    assert.equal((await site.run('plans.yaml', '--dry-run')).code, 0)
    assert.deepEqual(await grantsOn('plans'), ['allow stayer'])
  })

  it("a file does not adopt another owner's resource without taking it over, and says so", async () => {
    await site.apply('first.yaml', 'owner: first\ngroups: [{name: wanted}]')
    const text = 'owner: second\ngroups: [{name: wanted, adopt: true}]'
    assert.match(await site.apply('second.yaml', text), /other owners.*group wanted \(first\)/)
    await site.apply('second.yaml', 'owner: second', '--prune')
    await site.get('/groups/wanted')
  })

  it('an absent user is removed with the grants that were made by hand, also in a run that prunes', async () => {
    await site.apply('gone.yaml', 'owner: gone\ngroups: [{name: pruned}]')
    await post('/users', { username: 'gone' })
    await post('/grants', { user: 'gone', repository: 'pay', role: 'reader' })
    const text = 'owner: gone\nprune: true\nusers: [{username: gone, password: {env: UNSET}, absent: true}]'
    assert.deepEqual((await site.apply('gone.yaml', text)).match(/^- .*/gm), [
      '- user gone',
      '- group pruned',
      '- grant to user gone on pay (as a consequence)',
    ])
    await isMissing('/users/gone')
    assert.match(await site.apply('gone.yaml', text, '--dry-run'), /remove: user gone\nNo changes, 1 unchanged\n$/)
  })

  it('an absent entry that matches nothing names the resource that it resembles', async () => {
    await post('/users', { username: 'mallory' })
    await post('/grants', { user: 'mallory', repository: 'pay', path: 'docs', role: 'reader' })
    const text = `users: [{username: malory, absent: true}]
grants:
  - {user: mallory, repository: pay, absent: true}
  - {user: malory, repository: pay, path: docs, absent: true}
  - {user: sally, repository: pay, path: docs, absent: true}`
    const out = await site.apply('mistyped.yaml', text, '--dry-run')
    assert.match(out, /user malory \(but the user mallory exists\)/)
    assert.equal(out.match(/\(but the grant to user mallory on pay\/docs exists\)/g)?.length, 2, out)
    assert.match(out, /grant to user sally on pay\/docs\nNo changes/)
    await site.api('DELETE', '/api/v1/users/mallory')
  })

  it("an absent resource is a problem if it has contents, is another owner's, or takes along one of those", async () => {
    await site.api('PUT', '/repository/pay/a.json', {})
    await post('/users', { username: 'shared' })
    await site.apply(
      'first.yaml',
      'owner: first\ngroups: [{name: wanted}]\ngrants: [{user: shared, repository: pay, role: reader}]',
    )
    for (const [text, expected] of [
      ['repositories: [{key: pay, absent: true}]', /:1: repository pay: It cannot be removed: It has contents/],
      ['groups: [{name: wanted, absent: true}]', /:1: group wanted: It belongs to first/],
      [
        'users: [{username: shared, absent: true}]',
        /also remove the grant to user shared on pay, which belongs to first/,
      ],
    ] as const)
      assert.match(await site.refused('absent.yaml', text), expected)
  })

  it('a group that exists only through its last member is removed with that membership', async () => {
    await post('/users', { username: 'last', groups: ['fading'] })
    const text = 'groups: [{name: fading, absent: true}]\nusers: [{username: last, groups: []}]'
    assert.match(await site.apply('fading.yaml', text), /^- group fading$/m)
    await isMissing('/groups/fading')
  })

  it('the removal of an account shows the trust rule that it leaves without one', async () => {
    await post('/users', { username: 'robot' })
    const rule = { issuer: 'https://ci.example', claims: { repository: 'a/b' }, account: 'robot', scopes: ['read'] }
    await site.api('PUT', '/api/v1/trust-rules/robot', rule)
    const out = await site.apply('robot.yaml', 'users: [{username: robot, absent: true}]')
    assert.match(out, /~ trust rule robot \(as a consequence\)\n +has_lost_account: false -> true/)
  })

  it('an absent block is lifted once, and stays when somebody blocks the package again', async () => {
    const block = () => post('/rules/blocks', { format: 'npm', name: 'colors', reason: 'a' })
    const text = 'rules: [{kind: block, format: npm, name: colors, absent: true}]'
    await block()
    assert.match(await site.apply('lifted.yaml', text), /^- rule block npm colors\n/)
    await block()
    for (let run = 0; run < 2; run++) assert.match(await site.apply('lifted.yaml', text), /made again.*\nNo changes/)
    assert.match(await site.apply('lifted.yaml', text, '--lift'), /1 removed/)
  })

  describe('a repository with complete grants', () => {
    const text = `owner: vault
repositories: [{key: vault, format: generic, complete_grants: true}]
users: [{username: clerk}]
grants:
  - {user: clerk, repository: vault, path: docs, role: reader}`
    before(() => site.apply('vault.yaml', text))

    it('a repository with complete grants has drift if somebody lets anonymous in, makes it public or widens a grant, and applying undoes that', async () => {
      const [own] = Object((await site.get('/grants?user=clerk')).items)
      await site.api('PATCH', `/api/v1/grants/${own.id}`, { is_exact: false })
      await site.api('PATCH', '/api/v1/repositories/vault', { is_public: true })
      await post('/grants', { user: 'anonymous', repository: 'vault', actions: ['read'] })
      const { code, out } = await site.run('vault.yaml', '--dry-run')
      assert.equal(code, 8)
      assert.match(out, /is_exact: false -> true.*is_public: true -> false.*- grant to user anonymous on vault/s)
      await site.apply('vault.yaml', text)
      assert.deepEqual(await grantsOn('vault'), ['allow clerk'])
    })

    it('complete grants are refused while a pattern covers the repository that the file neither describes nor lists as absent', async () => {
      await post('/grants', { user: 'anonymous', repository: 'va*', actions: ['read'] })
      const errors = await site.refused('vault.yaml', text, '--dry-run')
      assert.match(errors, /:2: repository vault: Its grants are not complete: the grant to user anonymous on va\*/)
      const listed = `${text}\n  - {user: anonymous, repository: "va*", actions: [read]`
      assert.match(await site.apply('vault.yaml', `${listed}}`), /^No changes/)
      assert.match(await site.apply('vault.yaml', `${listed}, absent: true}`), /1 removed/)
    })

    it('a repository with complete grants keeps a deny that was made by hand until it is lifted', async () => {
      await post('/grants', { user: 'clerk', repository: 'vault', effect: 'deny', actions: ['read'] })
      assert.match(await site.apply('vault.yaml', text), /denies user clerk on vault restricts.*\nNo changes/)
      assert.deepEqual(await grantsOn('vault'), ['allow clerk', 'deny clerk'])
      await site.apply('vault.yaml', text, '--lift')
      assert.deepEqual(await grantsOn('vault'), ['allow clerk'])
    })

    it('a note on complete grants names the members, administrators, roles and trust rules that give access and are not described', async () => {
      await post('/roles', { name: 'viewer', actions: ['read'] })
      await post('/projects', { key: 'safe' })
      await post('/users', { username: 'joiner', groups: ['keyholders'] })
      await post('/users', { username: 'boss', is_admin: true })
      await site.api('PUT', '/api/v1/projects/safe/users/joiner', { role: 'reader' })
      const rule = { issuer: 'https://ci.example', claims: { repository: 'a/b' }, account: 'joiner', scopes: ['read'] }
      await site.api('PUT', '/api/v1/trust-rules/door', rule)
      const safe = `owner: safe
repositories: [{key: safe, format: generic, project: safe, complete_grants: true}]
grants: [{group: keyholders, repository: safe, role: viewer}]`
      assert.deepEqual(
        /also give access and are not described: (.*)/
          .exec(await site.apply('safe.yaml', safe))?.[1]
          ?.split(', ')
          .sort(),
        [
          'boss as an administrator',
          'joiner in the group keyholders',
          'the actions of the role viewer',
          'the members of the project safe',
          'the trust rule door as joiner',
        ],
      )
      const described = `${safe}
users: [{username: joiner, groups: [keyholders]}, {username: boss, admin: true}]
roles: [{name: viewer, actions: [read]}]
projects: [{key: safe, members: [{user: joiner, role: reader}]}]
trust_rules: [{key: door, absent: true}]`
      assert.doesNotMatch(await site.apply('safe.yaml', described), /also give access/)
    })

    it('complete grants cannot be declared by another owner, not even for all repositories of a file', async () => {
      const errors = await site.refused('other.yaml', 'complete_grants: true\nrepositories: [{key: vault}]')
      assert.match(errors, /Only its owner can declare its grants complete/)
    })
  })

  describe('files that began as exports', () => {
    /** An export that is trimmed to these groups, and gives them a description. */
    const exported = async (description: string, ...names: string[]) => {
      const { owner, adopt } = await site.get('/configuration')
      return JSON.stringify({ owner, adopt, groups: names.map((name) => ({ name, description })) })
    }

    it('a pipeline that exports to one path again and again can edit and prune', async () => {
      await site.apply('again.yaml', await exported('first', 'r1', 'r2', 'r3'))
      assert.match(await site.apply('again.yaml', await exported('second', 'r1', 'r2', 'r3')), /3 updated/)
      assert.match(await site.apply('again.yaml', await exported('third', 'r1', 'r2'), '--prune'), /^- group r3$/m)
    })

    it('two teams that apply their trimmed exports from the same path do not prune each other', async () => {
      await site.apply('work.yaml', await exported('', 'both', 'a1'))
      const out = await site.apply('work.yaml', await exported('', 'both', 'b1'), '--prune')
      assert.match(out, /earlier export was applied from this path.*1 created, 0 updated, 0 removed/s)
    })

    it('two teams that export at the same time do not prune each other, and a second checkout is the same file', async () => {
      const [first, second] = [await exported('', 'c1', 'c2'), await exported('', 'd1')]
      await site.apply('c.yaml', first)
      assert.match(await site.refused('d.yaml', second, '--prune'), /c\.yaml was applied as export-\d+ too/)
      assert.match(await site.apply('d.yaml', second, '--prune', '--owner', 'team-d'), /0 removed/)
      assert.match(await site.apply('checkout/c.yaml', first.replace('""', '"new"'), '--prune'), /1 updated/)
    })

    it('two teams that pipe exports with the same owner do not prune each other', async () => {
      const [first, second] = [await exported('', 'p1'), await exported('', 'q1')]
      await site.pipe(first, '--prune')
      assert.match((await site.pipe(second, '--prune')).err, /was applied as export-\d+ too/)
    })

    it('an export keeps its resources when another file of its folder begins to name the owner', async () => {
      await site.write('named/export.yaml', await exported('', 'n1', 'n2', 'n3'))
      await site.run('named')
      await site.write('named/export.yaml', await exported('', 'n1', 'n2'))
      await site.write('named/a.yaml', 'owner: team-n')
      assert.match((await site.run('named', '--prune')).out, /^- group n3$/m)
    })
  })

  it('piped files prune only under a name, and never what another team has piped', async () => {
    const through = (source: string, content: object, prune: boolean) =>
      post('/configuration/apply', { source, documents: [{ file: '63', content }], prune })
    await through('/dev/fd/63', { groups: [{ name: 'piped-a' }] }, false)
    await through('/dev/fd/63', { groups: [{ name: 'piped-b' }] }, false)
    await assert.rejects(through('/dev/fd/63', { groups: [{ name: 'piped-b' }] }, true), /Pruning needs a named owner/)
    await through('/dev/fd/63', { owner: 'team-b', groups: [{ name: 'piped-b' }] }, true)
    assert.match((await site.pipe('{}', '--prune')).err, /^standard input: Pruning needs a named owner/)
    assert.deepEqual((await site.pipe('{}', '--prune', '--owner', 'team-b')).out.match(/^- .*/gm), ['- group piped-b'])
    await site.get('/groups/piped-a')
  })

  it('several paths are applied together, and a problem names its own file', async () => {
    await site.write('several/a.yaml', 'groups: [{name: several}]')
    await site.write('several/b.yaml', 'grants: [{group: several, repository: pay, role: reader}]')
    assert.match((await site.run('several/b.yaml', 'several/a.yaml', 'several/', '--dry-run')).out, /2 to create/)
    assert.match((await site.run('several/b.yaml', 'several/a.yaml', '--prune')).err, /^Pruning needs a named owner/)
    assert.match((await site.pipe('\ngroups: [{nme: a}]', 'several/a.yaml')).err, /^standard input:2: /)
  })

  it('the Markdown keeps the texts of a file inside its fence, and fits a comment', async () => {
    const groups = Array.from({ length: 300 }, (_, i) => ({
      name: `many-${i}`,
      description: `\`\`\`\`\`\`\`\`\` @all <img src=x> ${'ü'.repeat(100)}`,
    }))
    const users = [{ username: 'leaver', absent: true }]
    const { code, out } = await site.pipe(
      JSON.stringify({ groups, users }),
      '--owner',
      'many',
      '--dry-run',
      '--markdown',
    )
    const [heading, fenced = '', rest = '', ...more] = out.split(/`{4,}/)
    assert.deepEqual(
      [code, heading, more],
      [8, '### Cairn: 300 to create, 0 to update, 1 to remove, 0 unchanged\n\n', []],
    )
    assert.match(fenced, /^diff\n- user leaver\n\+ group many-0\n {4}description: .*@all/)
    assert.equal(
      Number(/^\n\nNot shown here: (\d+) more changes\./.exec(rest)?.[1]) + fenced.split('\n+ ').length - 1,
      300,
    )
    assert.ok(Buffer.byteLength(out) <= 32_000)
    assert.match((await site.pipe('a: @b', '--dry-run', '--markdown')).out, /^### Cairn: 1 problem\n.*needs quotes/s)
  })

  /** Starts the program with a run whose second change waits for the database, and returns once the first is confirmed. */
  async function halfWay(t: TestContext, name: string) {
    const database = new pg.Client(site.databaseUrl)
    await database.connect()
    t.after(() => database.end())
    await database.query('begin; lock table webhook in exclusive mode')
    const sockets: Socket[] = []
    let received = ''
    const line = createServer((near) => {
      const far = connect(Number(new URL(site.primaryUrl).port), '127.0.0.1')
      for (const socket of [near, far]) sockets.push(socket.on('error', () => undefined))
      near.pipe(far).pipe(near)
      far.on('data', (bytes) => {
        received += bytes
      })
    })
    await once(line.listen(0, '127.0.0.1'), 'listening')
    const cut = () => {
      for (const socket of sockets) socket.end()
    }
    t.after(() => line.close())
    t.after(cut)
    const text = `groups: [{name: ${name}}]\nwebhooks: [{name: ${name}, url: "${site.primaryUrl}/", is_enabled: false}]`
    await site.write(`${name}.yaml`, text)
    const env = {
      CI: 'true',
      CAIRN_URL: `http://127.0.0.1:${Object(line.address()).port}`,
      CAIRN_TOKEN: site.admin.replace('Bearer ', ''),
    }
    const child = spawn(process.execPath, [PROGRAM, 'apply', `${name}.yaml`], { cwd: site.dir, env })
    t.after(() => child.kill('SIGKILL'))
    const said = { err: '', out: textOf(child.stdout), code: once(child, 'close').then(([code]) => code) }
    child.stderr.on('data', (bytes) => {
      said.err += bytes
    })
    await until(async () => received.includes('"changed"'))
    return { child, said, cut, release: () => database.query('commit') }
  }

  it('a run shows its progress, and after Ctrl-C says what was done while the primary finishes', async (t) => {
    const { child, said, release } = await halfWay(t, 'stopped')
    await until(async () => said.err.includes('Made 1 of 2 changes\n'))
    child.kill('SIGINT')
    assert.deepEqual([await said.code, await said.out], [130, '+ group stopped\n'])
    assert.match(said.err, /Interrupted after 1 of 2 changes/)
    await release()
    assert.match((await site.run('stopped.yaml', '--dry-run')).out, /^No changes/)
    assert.match(JSON.stringify(await site.get('/admin/audit?action=configuration.apply')), /stopped\.yaml/)
  })

  it('a run that loses its primary lists the changes that were confirmed', async (t) => {
    const { said, cut } = await halfWay(t, 'lost')
    cut()
    assert.deepEqual([await said.code, await said.out], [6, '+ group lost\n'])
    assert.match(said.err, /connection to the primary was lost\. 1 of 2 changes were confirmed/)
  })
})
