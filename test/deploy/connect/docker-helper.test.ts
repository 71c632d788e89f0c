/** Docker Desktop names a credential helper for all hosts, so Docker would ignore a log-in in its file. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { edited } from '../../../deploy/connect/edits.js'
import { setupsOf } from '../../../deploy/connect/setups.js'
import { formats } from '../../../formats/index.js'
import { setupTarget, userMachine } from './laptop.js'

const [OWN, OTHER] = ['hamburg.example', 'lisbon.example']

/** The entry credHelpers after connecting. */
async function helpersAfter(config: object): Promise<unknown> {
  const setups = (await Promise.all(formats.map(setupsOf))).flat()
  const docker = setups.find(({ programs }) => programs[0] === 'docker') ?? assert.fail()
  const target = setupTarget({ base: `https://${OWN}/repository/all`, key: 'all', isPublic: false, token: 'any' })
  const text = JSON.stringify(config, null, 2)
  const [file] = docker.files({ ...target, otherSites: [`https://${OTHER}`] }, userMachine({ read: () => text }))
  return JSON.parse(edited(text, 'json', file?.entries ?? []).after).credHelpers
}

describe('connecting Docker', () => {
  it("exempts the fleet's hosts from the helper for all hosts, if there is one", async () => {
    assert.deepEqual(await helpersAfter({ credsStore: 'desktop' }), { [OWN]: '', [OTHER]: '' })
    assert.equal(await helpersAfter({ auths: {} }), undefined)
  })

  it('never hides a log-in that the user has given to a helper', async () => {
    assert.deepEqual(await helpersAfter({ credsStore: 'desktop', auths: { [OTHER]: {} } }), { [OWN]: '' })
    await assert.rejects(helpersAfter({ credsStore: 'desktop', auths: { [OWN]: {} } }), /docker logout hamburg/)
    await assert.rejects(helpersAfter({ credHelpers: { [OWN]: 'pass' } }), /out of credHelpers/)
  })
})
