/** The Debian package, which Cairn itself serves to apt, under a real systemd in a container. The tests build on each other. */
import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { programCommit } from '../../deploy/version.js'
import { program, succeeds } from '../clients/client.js'
import { untilDespiteErrors } from '../support/fleet.js'
import { manualBlock } from '../support/manual-blocks.js'
import {
  ARCHITECTURE,
  asAdmin,
  awaitReady,
  createRepositories,
  docker,
  engineMissing,
  IMAGES,
  request,
  scratch,
  tryDocker,
  withEngine,
} from './engine.js'
import { FIRST_PASSWORD, pasteUntil } from './paste.js'

/** `.ci/platforms` builds them with the manual's command, since that needs the network. */
const PACKAGES = join(packageRoot(), '.build', 'packages')
const REPOSITORY = 'repository/debian-local'
const REGISTRY = 'http://127.0.0.1:7080'
const PRIMARY = 'http://127.0.0.1:8080'
const NODE = 'http://127.0.0.1:8081'
const FILE = '/repository/generic-local/kept.txt'
const PASSWORD = 'a password of the registry, 2026'
/** systemd needs control groups of version 2 that it may change. Docker mounts the machine's version, and read-only. */
const BOOT = 'umount -R /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup && exec /usr/lib/systemd/systemd'

const machine = (script: string) => docker('exec', 'machine', 'sh', '-ec', script)
const textAt = async (url: string) => (await request(url)).text()
const mainProcess = (unit: string) => machine(`systemctl show --value -p MainPID ${unit}`)

describe('the Debian package', engineMissing, () => {
  before(async () => {
    await docker('load', '--input', join(IMAGES, 'cairn.tar'))
    await docker('import', join(IMAGES, `systemd-${ARCHITECTURE}.tar`), 'debian')
    await docker('network', 'create', 'office')
    const registry = ['--name', 'registry', '-p', '7080:8080', '-e', `CAIRN_ADMIN_PASSWORD=${PASSWORD}`, 'cairn:test']
    await docker('run', '-d', '--network', 'office', ...registry)
    const rights = ['--cap-add', 'SYS_ADMIN', '--security-opt', 'apparmor=unconfined', '--cgroupns', 'private']
    const options = ['--tmpfs', '/run', '-e', 'container=docker', '-p', '8080:8080', '-p', '8081:8081', '-h', 'machine']
    // Docker would let every user listen on every port.
    options.push('--sysctl', 'net.ipv4.ip_unprivileged_port_start=1024')
    await docker(
      'run',
      '-d',
      '--network',
      'office',
      '--name',
      'machine',
      ...rights,
      ...options,
      'debian',
      'sh',
      '-c',
      BOOT,
    )
    await awaitMachine(async () => /running|degraded/.test(await machine('systemctl is-system-running || true')))
    await awaitReady('registry', REGISTRY)
    await createRepositories(REGISTRY, PASSWORD, ['debian'])
  })

  it('the Debian package is installed by apt from a repository of Cairn, and starts nothing', async () => {
    const body = await readFile(await packageFile('.deb'))
    const upload = { method: 'PUT', body, headers: asAdmin(PASSWORD) }
    assert.equal((await request(`${REGISTRY}/${REPOSITORY}/pool/stable/main/upload`, upload)).status, 201)
    await writeFile(join(scratch, 'cairn.asc'), await textAt(`${REGISTRY}/${REPOSITORY}/key.asc`))
    await docker('cp', 'cairn.asc', 'machine:/etc/apt/keyrings/')
    const source = `deb [signed-by=/etc/apt/keyrings/cairn.asc] http://registry:8080/${REPOSITORY} stable main`
    await machine(`echo '${source}' >/etc/apt/sources.list`)
    await untilDespiteErrors(async () =>
      (await machine('apt-get update; apt-cache show cairn')).includes('Package: cairn'),
    )
    await machine('apt-get install -y cairn')
    assert.equal(JSON.parse(await machine('cairn version --json')).commit, programCommit() ?? null)
    assert.equal(await machine('systemctl is-active cairn-primary cairn-node || true'), 'inactive\ninactive')
    assert.equal(await machine('stat -c %a /etc/cairn/*'), '600\n600')
  })

  it('the Debian package has units that systemd accepts, with an exposure of at most 2', async () => {
    assert.equal(await machine('systemd-analyze verify /usr/lib/systemd/system/cairn-* 2>&1'), '')
    await machine('systemd-analyze security --offline=true --threshold=20 /usr/lib/systemd/system/cairn-*.service')
  })

  it("the manual's commands install the package, and run a primary that shows its first password", async () => {
    await machine('apt-get purge -y cairn')
    await docker('cp', PACKAGES, 'machine:/root/cairn')
    // The machine has only root, and Docker cannot copy into the /tmp that systemd has mounted.
    const BLOCK = `sudo() { "$@"; }; mv /root/cairn /tmp\n${manualBlock('install: Debian 2')}`
    const password = await pasteUntil(FIRST_PASSWORD, 'docker exec machine sh -ec "$BLOCK"', withEngine({ BLOCK }))
    await createRepositories(PRIMARY, password, ['generic'])
    const upload = { method: 'PUT', body: 'kept', headers: asAdmin(password) }
    assert.equal((await request(PRIMARY + FILE, upload)).status, 201)
  })

  it('runs a node', async () => {
    const token = await machine('CAIRN_TOKEN=$(cat /var/lib/cairn/primary/local-admin-token) cairn node create edge')
    await machine(`echo CAIRN_JOIN=${token} >>/etc/cairn/node.env; systemctl enable --now cairn-node`)
    await awaitMachine(async () => (await textAt(NODE + FILE)) === 'kept')
    assert.match(await textAt(`${NODE}/docs/clients/npm`), /<h1 id="npm">/)
  })

  it('a plain cairn doctor finds the running primary, and needs no log-in', async () => {
    assert.match(await machine('cairn doctor 2>&1 || true'), /Nodes are sent to machine:9080/)
  })

  it('lets a client wait while the primary restarts, also after a crash', async () => {
    const socket = () => machine('systemctl show --value -p InvocationID cairn-primary.socket')
    const opened = await socket()
    // Both commands return long before the new process listens.
    await machine('systemctl restart cairn-primary')
    assert.equal(await textAt(PRIMARY + FILE), 'kept')
    const killed = await mainProcess('cairn-primary')
    await machine(`kill -9 ${killed}; while [ -e /proc/${killed} ]; do sleep 0.1; done`)
    assert.equal(await textAt(PRIMARY + FILE), 'kept')
    assert.equal(await socket(), opened)
  })

  it("the node's unit may listen on port 443", async () => {
    await machine('echo CAIRN_PORT=443 >>/etc/cairn/node.env; systemctl restart cairn-node')
    await awaitMachine(async () => (await machine('journalctl -u cairn-node')).includes('"port":443,'))
    await machine('sed -i /=443$/d /etc/cairn/node.env')
  })

  it('holds the port of a node that is set up as its settings describe', async () => {
    await machine("sed -i 's/^#CAIRN_HTTP_ENGINE/CAIRN_HTTP_ENGINE/' /etc/cairn/node.env")
    await machine('systemctl stop cairn-node; systemctl add-wants cairn-node.service cairn-node.socket')
    await machine('systemctl start cairn-node')
    assert.equal((await request(`${NODE}/health`)).status, 200)
  })

  it('restarts the services at an upgrade, and keeps their settings', async () => {
    const before = await mainProcess('cairn-primary')
    await machine('apt-get install -y --reinstall cairn; grep -q ^CAIRN_JOIN /etc/cairn/node.env')
    assert.notEqual(await mainProcess('cairn-primary'), before)
    assert.equal(await textAt(PRIMARY + FILE), 'kept')
  })

  it('closes the port when the primary is stopped', async () => {
    await machine('systemctl stop cairn-primary')
    await awaitMachine(async () => (await machine('systemctl is-active cairn-primary.socket || true')) === 'inactive')
  })

  it('a plain cairn doctor finds the stopped primary, and leaves no file of root in its data', async () => {
    assert.match(await machine('cairn doctor 2>&1 || true'), /\/var\/lib\/cairn\/primary/)
    assert.equal(await machine('find /var/lib/cairn/ -mindepth 1 -user root'), '')
  })

  it('refuses settings that name another port than the socket unit', async () => {
    await machine('echo CAIRN_PORT=8090 >>/etc/cairn/primary.env; systemctl start cairn-primary')
    await awaitMachine(async () => (await machine('journalctl -u cairn-primary')).includes('make ListenStream'))
  })

  it('stops the services when it is purged, and keeps the data', async () => {
    await machine('apt-get purge -y cairn; test -e /var/lib/cairn/primary/version; test ! -e /usr/lib/cairn')
    assert.equal(await mainProcess('cairn-node'), '0')
  })

  it('the Debian package has the same files as the RPM package', async () => {
    const ofRpm = await succeeds(program('rpm'), ['-qlp', await packageFile('.rpm')], withEngine())
    const ofDeb = await succeeds(program('dpkg-deb'), ['-c', await packageFile('.deb')], withEngine())
    const files = [...ofDeb.matchAll(/^[-l].* \.(\/\S+)/gm)].map(([, path = '']) => path)
    assert.ok(files.includes('/usr/lib/systemd/system/cairn-node.service'))
    const known = new Set(ofRpm.split('\n'))
    assert.deepEqual(
      files.filter((path) => !known.has(path)),
      [],
    )
  })
})

async function packageFile(extension: string): Promise<string> {
  const name = (await readdir(PACKAGES)).find((file) => file.endsWith(extension))
  return join(PACKAGES, name ?? assert.fail(`There is no ${extension} file`))
}

/** Throws with the journal if the condition does not come true. */
async function awaitMachine(condition: () => Promise<boolean>): Promise<void> {
  try {
    await untilDespiteErrors(condition)
  } catch (cause) {
    throw new Error((await tryDocker('exec', 'machine', 'journalctl', '-n', '40')).output, { cause })
  }
}
