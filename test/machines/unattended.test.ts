/** What a laptop does without a terminal: the code in a browser, and the job that keeps it connected. */
import assert from 'node:assert/strict'
import { chmod, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { schedulerFor } from '../../deploy/connect/schedule.js'
import { newHome, program, run } from '../clients/client.js'
import { cairnAt, writeFiles } from '../deploy/connect/laptop.js'
import type { ConsoleSession } from '../support/console-session.js'
import { eventually, type TestFleet } from '../support/fleet.js'
import { approver, officeFleet, succeedsAt } from './office.js'

describe('connecting without a terminal', () => {
  let fleet: TestFleet
  let ann: ConsoleSession
  /** A program that only notes its arguments. A container has neither a browser nor the user's systemd. */
  const noting = async (home: string, name: string) => {
    await writeFiles(home, { [`bin/${name}`]: `#!/bin/sh\necho "$@" >> "${home}/${name}.log"\n` })
    await chmod(join(home, 'bin', name), 0o755)
    return () => readFile(join(home, `${name}.log`), 'utf8')
  }

  before(async () => {
    ;({ fleet, ann } = await officeFleet({}))
  })
  after(() => fleet.close())

  it('the browser shows the code, the timer gets the variables that move settings, and an undo removes it', async () => {
    const home = await newHome(fleet.dir)
    const [opened, controlled] = [await noting(home, 'xdg-open'), await noting(home, 'systemctl')]
    const environment = {
      PATH: join(home, 'bin'),
      DISPLAY: ':0',
      NPM_CONFIG_USERCONFIG: join(home, '100% mine'),
      SECRET: 'x',
    }
    const args = ['connect', '--url', fleet.primaryUrl, '--client', 'npm', '--browser', '--yes', '--auto']
    const connecting = succeedsAt(home, args, { environment })
    const url = await eventually(async () => new URL((await opened()).trim()))
    assert.equal((await fetch(url.origin)).status, 404)
    approver(ann, {}).onOutput(await (await fetch(url)).text())
    await connecting
    assert.match(await controlled(), /--user enable --now cairn-connect.timer/)
    const units = join(home, '.config/systemd/user')
    const service = await readFile(join(units, 'cairn-connect.service'), 'utf8')
    assert.match(service, /Environment="NPM_CONFIG_USERCONFIG=.*100%% mine"\n.*"connect" "--refresh"/s)
    assert.doesNotMatch(service, /SECRET|DISPLAY/)
    const systemd = program('systemd-analyze')
    if (systemd.command) {
      const { output } = await run(systemd, ['verify', join(units, 'cairn-connect.timer')], { cwd: home, home })
      assert.doesNotMatch(output, /cairn-connect/)
    }
    assert.match(await succeedsAt(home, args, { environment }), /Already connected/)
    await succeedsAt(home, ['connect', '--undo'], { environment })
    assert.deepEqual([await readdir(units), /disable --now/.test(await controlled())], [[], true])
  })

  it('a machine without a scheduler is connected, and told that nothing keeps it so', async () => {
    const home = await newHome(fleet.dir)
    await fleet.api('PATCH', '/api/v1/repositories/all', { is_public: true })
    const { code, output } = await cairnAt(home, [
      'connect',
      '--url',
      fleet.primaryUrl,
      '--client',
      'npm',
      '--anonymous',
      '--auto',
    ])
    assert.match(output, /Connected npm.*This machine has no systemctl/s)
    assert.equal(code, 1)
    await succeedsAt(home, ['connect', '--anonymous'])
  })

  it('paths stay text in the jobs of macOS and Windows', () => {
    const job = { command: ['/Users/Zoë & <Co>/node', 'connect'], variables: {} }
    for (const platform of ['darwin', 'win32'] as const) {
      const { files } = schedulerFor(job, { home: '/Users/zoe', environment: {}, platform })
      assert.match(Object.values(files).join(), /Zo&#235; &#38; &#60;Co&#62;/)
    }
  })
})
