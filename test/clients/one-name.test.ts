/** The manual's pages on a new office, its certificate and the shared name, with real DNS servers and clients. The tests build on each other. */
import assert from 'node:assert/strict'
import { createHash, X509Certificate } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { manualBlock } from '../support/manual-blocks.js'
import { missing, newHome, program } from './client.js'
import { machinesMissing } from './machine.js'
import { BUILD_CLIENTS, BUILD_FORMATS, INSTALLS, LOCKS, writePackages, writeProject } from './office-builds.js'
import { at, type Office, Offices } from './offices.js'

const SHARED = 'https://packages.example'
const PASSWORD = 'a password for two offices, 2027'
const CURL = 'curl -sS --fail-with-body'
const NEEDED = [program('gdnsd'), program('dnsmasq'), ...BUILD_CLIENTS]
const skip = NEEDED.map((client) => missing(client).skip).find(Boolean) ?? machinesMissing()

describe('one name for all offices', { skip }, () => {
  const company = new Offices()
  const locks = new Map<string, string>()
  let hamburg: Office
  let lisbon: Office
  let token: string

  const api = async (path: string, options = '') =>
    JSON.parse(
      await company.administer(
        `${CURL} --oauth2-bearer $CAIRN_TOKEN ${options} https://primary.example/api/v1/${path}`,
      ),
    )
  const json = (body: object): string => `--json '${JSON.stringify(body)}'`

  /** Runs commands in a new copy of the project, with its lock files and without caches. Returns the folder. */
  async function build({ desk }: Office, commands: string[]): Promise<string> {
    const home = await newHome(company.dir)
    const variables = await writeProject(home, token)
    for (const [name, text] of locks) await writeFile(join(home, name), text)
    for (const command of commands) await at(desk, command, { home, variables })
    return home
  }

  before(async () => {
    await company.start()
    for (const format of BUILD_FORMATS)
      await api('repositories', json({ key: `${format}-local`, format, repo_type: 'local', is_public: false }))
    await api('users', json({ username: 'developer', password: PASSWORD, is_admin: true }))
    hamburg = await company.open('hamburg')
    await company.awaitNode(hamburg, 'hamburg')
    const draft = json({ name: 'builds', scopes: ['*'] })
    const made = await at(hamburg.desk, `${CURL} -u 'developer:${PASSWORD}' ${draft} ${SHARED}/api/v1/auth/tokens`)
    token = JSON.parse(made).value
    await at(hamburg.desk, await writePackages(hamburg.desk.home), { variables: { TOKEN: token } })
    lisbon = await company.open('lisbon')
    await company.awaitNode(lisbon, 'lisbon')
    const lastPublished = `${CURL} --oauth2-bearer ${token} https://lisbon.example/v2/oci-local/hello/tags/list`
    await company.awaitOutput(lisbon.desk, lastPublished, '"1"')
  })
  after(() => company.close())

  it("the doctor on a new node's machine finds no failure, and suggests no log-in that the certificate forbids", async () => {
    const findings = await at(lisbon.node, 'export $(grep ^CAIRN /etc/cairn/node.env); cairn doctor')
    assert.match(findings, /a name from the certificate/)
    assert.doesNotMatch(findings, /login --url https:..127/)
  })

  it("a developer's first install in a new office leaves the shared name in the lock file", async () => {
    const home = await newHome(company.dir)
    await at(lisbon.desk, manualBlock('new-office: The first install 1'), { home, variables: { CAIRN_TOKEN: token } })
    await writeFile(join(home, 'package.json'), '{}')
    assert.match(
      await at(lisbon.desk, manualBlock('new-office: The first install 2'), { home }),
      /^npm +lisbon .* ok$/m,
    )
    assert.match(await readFile(join(home, 'package-lock.json'), 'utf8'), /"resolved": "https:..packages\.example/)
  })

  it('lock files that were made in one office install in another', async () => {
    const folder = await build(hamburg, Object.values(LOCKS))
    for (const name of Object.keys(LOCKS)) {
      const text = await readFile(join(folder, name), 'utf8')
      assert.deepEqual(new Set(text.match(/https?:\/\/[^/]+/g)), new Set([SHARED]), name)
      locks.set(name, text)
    }
    await build(lisbon, [INSTALLS.npm, INSTALLS.uv, INSTALLS.cargo])
  })

  it('a node that answers under the shared name still links to its own name when it is asked by that', async () => {
    const url = 'https://lisbon.example/repository/npm-local/hello-cairn'
    const { versions } = JSON.parse(await at(lisbon.desk, `${CURL} --oauth2-bearer ${token} ${url}`))
    assert.equal(versions['1.0.0'].dist.tarball, `${url}/-/hello-cairn-1.0.0.tgz`)
  })

  it('an upload of a layer that began at one node ends at another, with the bearer token of the first', async () => {
    const granted = await at(lisbon.desk, `${CURL} -u 'developer:${PASSWORD}' ${SHARED}/v2/_token`)
    const curl = `${CURL} --oauth2-bearer ${JSON.parse(granted).token} -H content-type:application/octet-stream`
    const step = async ({ desk }: Office, options: string, url: URL): Promise<URL> =>
      new URL(await at(desk, `${curl} -w '%header{location}' ${options} '${url}'`), SHARED)
    const begun = await step(lisbon, "-d ''", new URL('/v2/oci-local/hello/blobs/uploads/', SHARED))
    const half = await step(lisbon, '-X PATCH -d two-', begun)
    half.searchParams.set('digest', `sha256:${createHash('sha256').update('two-halves').digest('hex')}`)
    await company.awaitOutput(hamburg.desk, `${curl} -w '%{http_code}' ${SHARED}/v2/`, '200')
    const blob = await step(hamburg, '-X PUT -d halves', half)
    assert.deepEqual([half.origin, blob.origin], [SHARED, SHARED])
    assert.equal(await at(hamburg.desk, `${curl} ${blob}`), 'two-halves')
  })

  it('a node presents a renewed certificate for the shared name without a restart', async () => {
    await company.certify('lisbon', lisbon.node)
    const { serialNumber } = new X509Certificate(await readFile(join(lisbon.node.home, 'lisbon.crt')))
    const presented = 'openssl s_client -no-CAfile packages.example:443 </dev/null | openssl x509 -noout -serial'
    await company.awaitOutput(lisbon.desk, presented, serialNumber)
  })

  it("builds go on through the next office while packets to their node's machine vanish", async () => {
    // Without this entry, ARP would fail and tell clients at once.
    await at(lisbon.desk, 'ip neighbour replace 10.2.0.10 dev eth0 lladdr 02:00:00:00:00:01')
    await company.awaitNode(lisbon, 'hamburg')
    await build(lisbon, Object.values(INSTALLS))
  })

  it('an office returns to its own node when that answers again', async () => {
    await at(lisbon.desk, 'ip neighbour delete 10.2.0.10 dev eth0')
    await company.awaitNode(lisbon, 'lisbon')
  })

  it("builds go on through the next office when their node's process is killed", async () => {
    await at(lisbon.node, 'kill -KILL $(cat /run/pid)')
    await company.awaitNode(lisbon, 'hamburg')
    await build(lisbon, [INSTALLS.uv, INSTALLS.go])
  })

  it('builds go on through the next office when their node runs but is not ready', async () => {
    await at(lisbon.node, 'systemctl start cairn-node')
    await company.awaitNode(lisbon, 'lisbon')
    const { items } = await api('edge-nodes')
    const { id } = items.find(({ name }: { name: string }) => name === 'lisbon')
    await company.administer(
      `${CURL} --oauth2-bearer $CAIRN_TOKEN -X DELETE https://primary.example/api/v1/edge-nodes/${id}`,
    )
    await company.awaitOutput(lisbon.desk, 'curl -s https://lisbon.example/ready', 'not ready')
    await company.awaitNode(lisbon, 'hamburg')
    await build(lisbon, [INSTALLS.uv, INSTALLS.go])
  })
})
