/** The small client: what its package holds, its installation from a node that is cut off, and its commands. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { built, packageRoot } from '../../deploy/root.js'
import { installLine } from '../../protocol/rest/shapes/client-package.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { type BareLaptop, bareLaptop, shownLine, untilKept } from '../support/small-client.js'

/** These files of primary/ only read settings and documents. */
const FROM_PRIMARY = [
  /^primary\/integrations\/configuration\/(?:block-yaml|document|files|references)\.ts$/,
  /^primary\/(?:backups\/rescue\/report|integrations\/messages\/subscription|people\/accounts\/audit-chain)\.ts$/,
  /^primary\/storage\/(?:content\/place|s3\/location)\.ts$/,
]
const SERVER_CODE =
  /^(?:primary|node|admin|bench|test|protocol\/http\/engine|protocol\/process\/app)\/|node_modules\/(?:pg|pino|prom-client|@?libp2p|[\w-]*level)\b/

it('no code of the servers is in the small client', async () => {
  const sources: string[] = JSON.parse(await readFile(built('small-client.json'), 'utf8'))
  assert.ok(sources.includes('deploy/commands/connect.ts'))
  const wrong = sources.filter((path) => SERVER_CODE.test(path) && !FROM_PRIMARY.some((allowed) => allowed.test(path)))
  assert.deepEqual(wrong, [])
})

it('the install line has nothing that sh, PowerShell or cmd.exe would expand, and refuses such an address', () => {
  const sum = 'a'.repeat(64)
  assert.match(installLine(sum, 'https://[fd00::1]:8443/cairn') ?? '', /^node -e( "[^"$`\\!%\n]+"){3}$/)
  assert.equal(installLine(sum, 'https://a.test/$(id)'), undefined)
})

describe('the small client from a node that is cut off and was restarted', () => {
  let fleet: TestFleet
  let laptop: BareLaptop
  const cairn = async (line: string): Promise<string> => {
    const { code, output, stdout } = await laptop.sh(line, { CAIRN_URL: fleet.primaryUrl })
    assert.equal(code, 0, output)
    return stdout
  }
  before(async () => {
    fleet = await testFleet({ nodes: 1, node: { anonymous: false } })
    const line = await shownLine(fleet.primaryUrl, `${fleet.nodeUrls[0]}/`)
    await untilKept(fleet.primaryUrl, join(fleet.dir, 'node-1'))
    await fleet.stopPrimary()
    await fleet.stopNode(0)
    await fleet.startNode(0)
    laptop = await bareLaptop(fleet.dir)
    assert.equal(await cairn(line), 'cairn is installed.\n')
    await fleet.startPrimary()
    await cairn(`echo '${ADMIN_PASSWORD}' | cairn login --username admin --password-stdin`)
  })
  after(() => fleet.close())

  it('the package has at most 5 MB, only JavaScript, and neither dependencies nor scripts', async () => {
    const names = await readdir(laptop.installed, { recursive: true })
    const sizes = await Promise.all(names.map(async (name) => (await stat(join(laptop.installed, name))).size))
    assert.ok(sizes.reduce((sum, size) => sum + size) < 5_000_000)
    assert.deepEqual(
      names.filter((name) => !/^dist(?:\/deploy|\/program)?$|\.(?:js|json|txt)$/.test(name)),
      ['LICENSE'],
    )
    const manifest = JSON.parse(await readFile(join(laptop.installed, 'package.json'), 'utf8'))
    assert.deepEqual(
      Object.keys(manifest).filter((key) => /dependencies|scripts/i.test(key)),
      [],
    )
    assert.deepEqual(
      (await readdir(join(laptop.home, 'tmp'))).filter((name) => name.startsWith('cairn')),
      [],
    )
  })

  it("its bill of materials and its licences name what it bundles, and the full program's name that too", async () => {
    const read = (name: string) => readFile(join(laptop.installed, name), 'utf8')
    const names: string[] = JSON.parse(await read('bill.cdx.json')).components.map(({ name }: { name: string }) => name)
    const [licences, full] = [await read('licences.txt'), await readFile(built('bundled.json'), 'utf8')]
    assert.ok(names.includes('commander'))
    assert.deepEqual(
      names.filter((name) => !licences.includes(`==== ${name} `) || !full.includes(`/${name}"`)),
      [],
    )
  })

  it('the recorded help is what the commands themselves would print', async () => {
    const withoutLink = (help: string) => help.replace(/^Manual: .*/m, '')
    assert.equal(withoutLink(await cairn('cairn --help')), withoutLink(await cairn('cairn --help --help')))
  })

  it('it stores and fetches a file, and asks the doctor', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic', repo_type: 'local' })
    await writeFile(join(laptop.home, 'up.txt'), 'some bytes')
    await cairn('cairn put up.txt files/down.txt && cairn get files/down.txt && cairn verify down.txt')
    assert.equal(await readFile(join(laptop.home, 'down.txt'), 'utf8'), 'some bytes')
    assert.match((await laptop.sh('cairn doctor')).stdout, /^ok +nodes/m)
  })

  it('it reads a lock file, finds who uses a version, and connects npm', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'js', format: 'npm', repo_type: 'local' })
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    const body = JSON.stringify(publishDocument({ name: 'left-pad', version: '1.3.1' }))
    assert.ok((await fetch(`${fleet.primaryUrl}/repository/js/left-pad`, { method: 'PUT', headers, body })).ok)
    const packages = { 'node_modules/left-pad': { version: '1.3.1' } }
    await writeFile(join(laptop.home, 'package-lock.json'), JSON.stringify({ lockfileVersion: 3, packages }))
    await cairn('cairn lock-file save package-lock.json --repository js --name shop/web')
    await fleet.settled()
    assert.match(await cairn('cairn who-uses left-pad@1.3.1'), /shop\/web/)
    await cairn('cairn verify package-lock.json --repository js')
    await cairn('cairn connect --yes --client npm --repository js')
    assert.match(await cairn('npm config get registry'), /\/repository\/js\//)
  })

  it('the tab Connect of a repository shows the line, too', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'open', format: 'npm', repo_type: 'local', is_public: true })
    assert.match(await (await fetch(`${fleet.primaryUrl}/browse/open/connect`)).text(), /Line that installs cairn/)
  })

  it('it applies a configuration in YAML, and loads a format module', async () => {
    await cairn('cairn apply --export all.yaml && cairn apply all.yaml --dry-run')
    await cairn(
      `CAIRN_FORMATS='${join(packageRoot(), 'deploy/formats/cran.js')}' cairn connect --dry-run --client npm --repository js`,
    )
  })

  it('a command that needs the servers says so in one sentence, and writes nothing', async () => {
    for (const words of ['up', 'node', 'run -- true', 'rescue', 'backup restore here', 'doctor --for node']) {
      const { code, output } = await laptop.sh(`cairn ${words}`)
      assert.match(
        output,
        /^cairn: [^.\n]+ needs the full program of Cairn, and this is only its small client\n$/,
        words,
      )
      assert.equal(code, 2)
    }
    assert.ok(!existsSync(join(laptop.home, 'data')))
    assert.match(await cairn('cairn node list'), /node-1/)
  })

  it("a node's own page sends people to the primary for the line", async () => {
    const page = await (await fetch(`${fleet.nodeUrls[0]}/admin/client`)).text()
    assert.match(page, /Copy the line from this page at the primary.*<details>.*Line that installs cairn/s)
  })
})
