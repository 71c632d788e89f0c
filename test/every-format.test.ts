/**
 * One fleet, and for each format one real client that fetches from the node what was published at the primary. `test/clients` tries each
 * client in everything that it can do.
 */

import assert from 'node:assert/strict'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { formats } from '../formats/index.js'
import { plant } from './access/flowers.js'
import { missing, newHome, succeeds } from './clients/client.js'
import { kitOf } from './formats/kits.js'
import { type TestFleet, testFleet, until, untilDespiteErrors } from './support/fleet.js'
import type { SendOptions } from './support/memory-fleet.js'

describe('a real client fetches from a node', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    const send = (path: string, { method, headers, body }: SendOptions = {}) =>
      fetch(fleet.primaryUrl + path, {
        method,
        headers: { ...headers, authorization: fleet.admin },
        body,
      } as RequestInit)
    for (const { name } of formats) {
      await fleet.api('POST', '/api/v1/repositories', { key: `${name}-own`, format: name, is_public: true })
      await plant(send, `/repository/${name}-own`, name, 'moss')
    }
    const number = async (url: string | undefined) =>
      ((await (await fetch(`${url}/health`)).json()) as { number: number }).number
    await until(async () => (await number(fleet.nodeUrls[0])) >= (await number(fleet.primaryUrl)))
  })
  after(() => fleet.close())

  for (const { name } of formats)
    it(`a package of the format ${name}`, async (t) => {
      const home = await newHome(fleet.dir)
      const visit = await kitOf(name).client(`${fleet.nodeUrls[0]}/repository/${name}-own`, home)
      const { client, runs, variables = {}, files = {}, leaves, index } = visit
      const { skip } = missing(client)
      if (skip) return t.skip(skip)
      for (const [path, content] of Object.entries(files)) {
        await mkdir(dirname(join(home, path)), { recursive: true })
        await writeFile(join(home, path), content)
      }
      if (index) await untilDespiteErrors(async () => (await index()).includes('moss'))
      for (const args of runs) await succeeds(client, args, { cwd: home, home, variables })
      const left = await readdir(home, { recursive: true })
      assert.ok(
        left.some((path) => path.endsWith(leaves)),
        left.join('\n'),
      )
    })
})
