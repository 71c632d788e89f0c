/** The login in a real Secret Service: GNOME's keyring, on a session bus of its own. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { it, type TestContext } from 'node:test'
import { missing, newHome, program } from '../clients/client.js'
import { cairnAt } from '../deploy/connect/laptop.js'
import { until } from '../support/fleet.js'
import { approver, npmToken, officeFleet, rightsOf, storedLogin, succeedsAt } from './office.js'

const KEYRING = program('gnome-keyring-daemon')

/** Returns the variables of a desktop session whose keyring is unlocked. */
async function desktopSession(t: TestContext, home: string): Promise<Record<string, string>> {
  const address = `unix:path=${join(home, 'bus')}`
  const env = { PATH: process.env.PATH ?? '', HOME: home, XDG_RUNTIME_DIR: home, DBUS_SESSION_BUS_ADDRESS: address }
  const bus = spawn('dbus-daemon', ['--session', '--nofork', '--print-address', `--address=${address}`], { env })
  t.after(() => bus.kill())
  await once(bus.stdout, 'data')
  const keyring = spawn('gnome-keyring-daemon', ['--foreground', '--unlock', '--components=secrets'], { env })
  t.after(() => keyring.kill())
  keyring.stdin.end('the password of the keyring')
  const question = ['--session', '--print-reply', '--dest=org.freedesktop.DBus', '/', 'org.freedesktop.DBus.ListNames']
  await until(async () => spawnSync('dbus-send', question, { env }).stdout.includes('org.freedesktop.secrets'))
  return env
}

it(
  'a login in the keychain has all rights and is in no file, and the clients work while the keychain is away',
  missing(KEYRING),
  async (t) => {
    const { fleet, ann } = await officeFleet({})
    t.after(() => fleet.close())
    const home = await newHome(fleet.dir)
    const environment = await desktopSession(t, home)
    const person = approver(ann, { everything: 'yes' })
    await succeedsAt(home, ['connect', '--url', fleet.primaryUrl, '--client', 'npm', '--browser'], {
      environment,
      ...person,
    })
    assert.match((await person.pages())[0] ?? '', /name="everything" value="yes" checked/)
    const { id, token } = await storedLogin(home)
    const inKeychain = () => String(spawnSync('secret-tool', ['lookup', 'account', id], { env: environment }).stdout)
    assert.equal(token, undefined)
    assert.ok((await rightsOf(inKeychain(), fleet.primaryUrl)).includes('administer'))
    for (const file of ['.npmrc', '.config/cairn/credentials.json', '.config/cairn/connect.json'])
      assert.ok(!(await readFile(join(home, file), 'utf8')).includes(inKeychain()), file)
    assert.match(await succeedsAt(home, ['user', 'list'], { environment }), /ann/)

    const throughSsh = await cairnAt(home, ['whoami'])
    assert.deepEqual([throughSsh.code, /keychain/.test(throughSsh.output)], [4, true])
    assert.match(await succeedsAt(home, ['connect']), /Already connected/)
    assert.deepEqual(await rightsOf(await npmToken(home, fleet.primaryUrl), fleet.primaryUrl), ['read'])

    await succeedsAt(home, ['logout'], { environment })
    assert.equal(inKeychain(), '')
  },
)
