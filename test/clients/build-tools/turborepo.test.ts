/** The real Turborepo runs tasks with the lines of admin/manual/build-caches/turborepo.md. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { it } from 'node:test'
import { installed } from '../client.js'
import { type CachingTool, ofParts, PARTS } from './machines.js'
import { describeBuildTool } from './story.js'

const SETTINGS = { tasks: { build: { outputs: ['dist/**'] } } }
const TURBO = installed('turbo', '../task-runners/node_modules/.bin/turbo')

const turborepo: CachingTool = {
  page: 'turborepo',
  programs: [TURBO],
  project: (text) => ({
    'package.json': JSON.stringify({ name: 'app', packageManager: 'npm@11.0.0', workspaces: PARTS }),
    'package-lock.json': JSON.stringify({ lockfileVersion: 3, packages: {} }),
    'turbo.json': JSON.stringify(SETTINGS),
    ...ofParts(text, (name, said) => ({
      [`${name}/package.json`]: JSON.stringify({ name, scripts: { build: `mkdir dist && echo ${said} > dist/text` } }),
    })),
  }),
  outputs: PARTS.map((part) => `${part}/dist/text`),
  hits: (output) => Number(/Cached: +(\d+) cached/.exec(output)?.[1]),
  complaint: /WARNING.*cach/i,
  tellsTime: true,
  prepare: async (home) => {
    // Turborepo does not pass the variables of npm on to its tasks.
    await writeFile(join(home, '.npmrc'), 'update-notifier=false\noffline=true\n')
    return { TURBO_TELEMETRY_DISABLED: '1', TURBO_NO_UPDATE_NOTIFIER: '1', TURBO_GLOBAL_WARNING_DISABLED: '1' }
  },
}

describeBuildTool('Turborepo', turborepo, ({ build, office }) => {
  it('a signed entry keeps its signature on the way to another node', async () => {
    const { urls, tokens } = office()
    const signed = (key: string) => ({
      files: {
        'turbo.json': JSON.stringify({ ...SETTINGS, globalEnv: ['SIGNED'], remoteCache: { signature: true } }),
      },
      variables: { TURBO_REMOTE_CACHE_SIGNATURE_KEY: key.repeat(32) },
    })
    await build({ ...signed('a'), url: urls.first, token: tokens.main })
    assert.equal((await build(signed('a'))).hits, PARTS.length)
    assert.equal((await build(signed('b'))).hits, 0)
  })
})
