/** A comparison that overlooks a difference is a false all-clear, so each kind is shown to it here. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { program } from '../../clients/client.js'
import { differencesBetween } from './differences.js'
import { MachineOfComparison } from './machine.js'

describe('the comparison of a mirror with its upstream', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-differences-'))
  })
  after(() => rm(folder, { recursive: true, force: true }))

  /** Each script runs in a folder `out`, with its machine's address in `$URL`. */
  async function between(direct: string, mirrored: string): Promise<string[]> {
    const observe = (machine: MachineOfComparison, script: string) =>
      machine.take(
        {
          title: '',
          isOnNewMachine: true,
          files: ['out'],
          run: async () => {
            await machine.write({ 'job.sh': `mkdir out; cd out; ${script}` })
            await machine.run(program('sh'), ['job.sh'], { variables: { URL: machine.url } })
          },
        },
        undefined,
      )
    return differencesBetween(
      await observe(new MachineOfComparison(folder, 'direct', 'http://up.test/', true), direct),
      await observe(new MachineOfComparison(folder, 'mirrored', 'http://cairn.test/repository/all/'), mirrored),
    )
  }

  it('the registry’s address and the machine’s paths are no difference', async () => {
    const script = 'echo "$URL $PWD $HOME" >lock; echo "warning: $URL is slow"; echo "took $$ ms"'
    assert.deepEqual(await between(script, script), [])
  })

  const cases: [what: string, direct: string, mirrored: string, ...lines: string[]][] = [
    ['another exit code', 'true', 'exit 3', 'exit code of `sh job.sh`: 0 → 3'],
    ['a lost warning', 'echo "moss is deprecated" >&2', 'true', 'output of `sh job.sh`: - moss is deprecated'],
    ['a changed line', 'echo a >lock', 'echo b >lock', 'file out/lock: - a', 'file out/lock: + b'],
    ['other bytes', 'printf "\\0a" >so', 'printf "\\0b" >so', 'file out/so: other bytes'],
    ['a missing and an added file', 'touch a', 'touch b', 'file out/a: missing', 'file out/b: added'],
    ['a link that became a file', 'ln -s x a', 'touch a', 'file out/a: link → file'],
    ['a program that cannot be run', 'touch a; chmod +x a', 'touch a', 'file out/a: program → file'],
  ]
  for (const [what, direct, mirrored, ...lines] of cases)
    it(`${what} is a difference`, async () => assert.deepEqual(await between(direct, mirrored), lines))

  it('a client that fails straight at the upstream fails the comparison', () =>
    assert.rejects(between('exit 1', 'exit 1'), /At the upstream, `sh job.sh` ended with 1/))
})
