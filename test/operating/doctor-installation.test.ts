/** A plain `cairn doctor` on a machine with the system package. test/platforms runs it under systemd. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { after, before, describe, it } from 'node:test'
import { parseEnvironmentFile } from '../../deploy/doctor/environment-file.js'
import { type DoctorFlags, runDoctor } from '../../deploy/doctor/run.js'
import { built } from '../../deploy/root.js'
import { type DoctorRun, doctor, finds } from './doctor-run.js'

const RUN_AS_NOBODY = ['-u', 'nobody', '--', process.execPath, built('deploy/cairn.js'), '--version']
/** False for other users than root, and where the clone lies in a private folder. */
const canSwitch = spawnSync('runuser', RUN_AS_NOBODY).status === 0

describe('the doctor of installed services', () => {
  let folder: string
  const at = (path: string) => join(folder, path)
  const configure = (part: string, more = '') =>
    writeFile(at(`cairn/${part}.env`), `CAIRN_DATA=${at(`state/${part}`)}\nCAIRN_PORT=0\n${more}`, { mode: 0o600 })
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-installed-'))
    await chmod(folder, 0o755)
    await mkdir(at('cairn'))
    await Promise.all([configure('primary'), configure('node')])
  })
  after(() => rm(folder, { recursive: true, force: true }))

  async function plain(flags: DoctorFlags = {}): Promise<DoctorRun> {
    const streams = { out: new PassThrough(), err: new PassThrough(), input: new PassThrough() }
    const terminal = {
      ...streams,
      watched: false,
      interactive: false,
      platform: process.platform,
      environment: {},
      home: folder,
      folder,
    }
    const system = { etc: folder, state: at('state'), user: canSwitch ? 'nobody' : 'root' }
    const code = await runDoctor({ json: true, ...flags }, terminal, system)
    return { code, ...JSON.parse(String(streams.out.read())) }
  }

  it('says that no service has been started', async () => {
    finds(await plain(), 'installation', 'failure', /no service has been started/)
  })

  it('finds a stopped primary, and leaves its data as it is', async () => {
    await mkdir(at('state/primary'), { recursive: true })
    if (canSwitch) execFileSync('chown', ['-R', 'nobody', at('state')])
    const run = await plain()
    finds(run, 'process', 'failure', /No primary runs on .*state\/primary/)
    assert.match(run.findings[0]?.remedy ?? '', /systemctl start cairn-primary/)
    assert.deepEqual([run.code, await readdir(at('state'), { recursive: true })], [6, ['primary']])
  })

  it('examines both services as their user, and keeps their secrets out of the bundle', async () => {
    await mkdir(at('state/node'))
    await configure('primary', 'CAIRN_ADMIN_PASSWORD="planted # password"\n')
    const run = await plain({ bundle: 'bundle.json' })
    finds(run, 'primary/data', 'ok', /can be used/)
    finds(run, 'node/process', 'failure', /No node runs/)
    if (canSwitch) finds(run, 'node/data', 'failure', /cannot be written to/)
    const text = await readFile(at('bundle.json'), 'utf8')
    assert.equal(JSON.parse(text).node.settings.CAIRN_DATA, at('state/node'))
    assert.doesNotMatch(text, /planted/)
  })

  it("does not blame port 443 for a stopped node, since the node's unit may listen there", async () => {
    await configure('node', 'CAIRN_PORT=443\n')
    finds(await plain({ for: 'node' }), 'ports', 'ok', /above 1023/)
  })

  it('warns of settings in a drop-in of the unit, which it does not read', async () => {
    await mkdir(at('systemd/system/cairn-node.service.d'), { recursive: true })
    await writeFile(at('systemd/system/cairn-node.service.d/override.conf'), '[Service]\nEnvironment=CAIRN_DATA=/mnt\n')
    finds(await plain({ for: 'node' }), 'unit', 'warning', /override\.conf has settings that the doctor does not read/)
    await rm(at('systemd'), { recursive: true })
  })

  it('names the file that has a wrong setting', async () => {
    await configure('node', 'CAIRN_CACHE_BITES=1\n')
    assert.match((await plain({ for: 'node' })).findings[0]?.remedy ?? '', /cairn\/node\.env/)
  })

  it('recognises the data of a node that never joined', async () => {
    await writeFile(at('state/node/version'), 'cairn node 1\n')
    const environment = { CAIRN_DATA: 'state/node', CAIRN_PORT: '0' }
    finds(await doctor([], { folder, environment }), 'process', 'failure', /No node runs/)
  })
})

it('an environment file is read by the rules of systemd', () => {
  const text = `#A=1\n;A=2\nno value\n B = x#y "z" \r\nC="a\\"b\\n"\nD='two\nlines'\nE=one\\\ntwo\\$\nF=\nG=1\nG=$B`
  const expected = { B: 'x#y "z"', C: 'a"b\\n', D: 'two\nlines', E: 'onetwo$', F: '', G: '$B' }
  assert.deepEqual(parseEnvironmentFile(text), expected)
})
