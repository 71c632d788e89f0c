/** Real clients install from private repositories with nothing but the settings of `cairn connect`, and tell its check what they use. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { connectAt, writeFiles } from '../deploy/connect/laptop.js'
import type { TestFleet } from '../support/fleet.js'
import { missing, newHome, ofPython, program, run, succeeds } from './client.js'
import { CLIENTS, fleetWithPackages, laptop, newToken, OTHER } from './connect-clients.js'

describe('clients after cairn connect', () => {
  let fleet: TestFleet

  before(async () => {
    fleet = await fleetWithPackages()
  })
  after(() => fleet.close())

  for (const one of CLIENTS) {
    const { name, client, install, locked, override } = one
    it(`${client.name} uses the node, and the check reports what it says`, missing(client), async () => {
      const { id, value: token } = await newToken(fleet)
      const { home, cwd, variables, cairn } = await laptop(fleet, one, token)
      const connected = await cairn(['--url', fleet.primaryUrl, '--node', 'node-1', '--client', name])
      assert.equal(connected.code, 0, connected.output)
      const checked = await cairn(['--check'])
      assert.match(checked.output, /node-1 .* ok/)
      assert.equal(checked.code, 0, checked.output)
      assert.ok(!(connected.output + checked.output).includes(token))
      if (install) await succeeds(client, install.split(' '), { cwd, home, variables })
      if (locked) {
        const [file, text, state] = locked
        await writeFiles(cwd, { [file]: text(`${fleet.primaryUrl}/repository`), 'src/notes': '' })
        // Clients find their lock file from a folder below it, but a requirements file must be named.
        const folder = name === 'pip' ? cwd : join(cwd, 'src')
        const rows = (await cairn(['--check'], {}, folder)).output.split('\n')
        assert.match(rows.find((row) => row.includes(`(${file})`)) ?? '', state)
      }
      await fleet.api('DELETE', `/api/v1/auth/tokens/${id}`)
      await fleet.settled()
      // The command's own token is valid, and must not count.
      const revoked = await cairn(['--check'], { CAIRN_TOKEN: (await newToken(fleet)).value })
      // go gets no token without https.
      if (name !== 'go') assert.deepEqual([revoked.code, / ok\b/.test(revoked.output)], [8, false], revoked.output)
      if (!override) return
      await writeFiles(cwd, override.files ?? {})
      const { code, output } = await cairn(['--check'], override.variables)
      assert.match(output, /other\.invalid\S* +elsewhere/)
      assert.equal(code, 8)
    })
  }

  const skopeo = program('skopeo')
  it("skopeo is logged in at the node with Podman's files", missing(skopeo), async () => {
    const home = await newHome(fleet.dir)
    await connectAt(home, ['--url', fleet.primaryUrl, '--node', 'node-1', '--client', 'skopeo'], {
      environment: { CAIRN_TOKEN: (await newToken(fleet)).value },
    })
    const options = { cwd: home, home, variables: { XDG_RUNTIME_DIR: join(home, 'tmp') } }
    assert.equal(
      await succeeds(skopeo, ['login', '--get-login', new URL(fleet.nodeUrls[0] ?? '').host], options),
      'token\n',
    )
  })

  it('skopeo fails the check when its repository is gone, although there are others', missing(skopeo), async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'images', format: 'oci' })
    const { cairn } = await laptop(fleet, { name: 'skopeo', client: skopeo }, (await newToken(fleet)).value)
    await cairn(['--url', fleet.primaryUrl, '--node', 'node-1', '--client', 'skopeo', '--repository', 'images'])
    assert.equal((await cairn(['--check'])).code, 0)
    await fleet.api('DELETE', '/api/v1/repositories/images')
    await fleet.settled()
    const { code, output } = await cairn(['--check'])
    assert.match(`${code} ${output}`, /^8 .*\n.* unusable: The oci repository that it was connected to is gone/)
  })

  const uv = ofPython('uv')
  const pyproject = (name: string, rest: string) =>
    `[project]\nname = "${name}"\nversion = "1"\nrequires-python = ">=3.9"\n${rest}\n`
  const NEEDS = 'dependencies = ["hello"]'
  const workspace = {
    'pyproject.toml': pyproject('app', '[tool.uv.workspace]\nmembers = ["part"]'),
    'part/pyproject.toml': pyproject('part', NEEDS),
  }
  for (const [place, project, folder] of [
    ['a project', { 'pyproject.toml': pyproject('app', NEEDS) }, ''],
    ['a member of a workspace', workspace, 'part'],
  ] as const)
    it(
      `in ${place}, uv fails the check exactly when it refuses a lock file that names another index`,
      missing(uv),
      async () => {
        const { cairn, ...options } = await laptop(
          fleet,
          { name: 'uv', client: uv, project },
          (await newToken(fleet)).value,
        )
        await cairn(['--url', fleet.primaryUrl, '--node', 'node-1', '--client', 'uv'])
        const cwd = join(options.cwd, folder)
        const check = () => cairn(['--check'], {}, cwd)
        const codes = async () => [
          (await run(uv, ['lock', '--check'], { ...options, cwd })).code === 0,
          (await check()).code,
        ]
        await succeeds(uv, ['lock'], options)
        assert.deepEqual(await codes(), [true, 0])
        const lock = await readFile(join(options.cwd, 'uv.lock'), 'utf8')
        await writeFiles(options.cwd, { 'uv.lock': lock.replace(/registry = "[^"]+"/, `registry = "${OTHER}simple"`) })
        assert.deepEqual(await codes(), [false, 8])
        assert.match((await check()).output, /uv\.lock.*other\.invalid.* unusable: .*run `uv lock`/)
      },
    )
})
