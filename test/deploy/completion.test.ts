/** Completion: what the program offers, and what a real bash makes of it. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { promisify } from 'node:util'
import { built } from '../../deploy/root.js'
import { cairn, json, type Scripted, scripted } from './scripted.js'

const KEYS = ['npm-all', 'npm-local', 'web', 'npm-$(touch evaluated)', 'npm-a;b', 'npm-x\nnpm-y']

describe('completion', () => {
  let folder: string
  let registry: Scripted
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-completion-'))
    registry = await scripted()
    registry.intercept = (_request, reply) => Boolean(json(reply, 200, { items: KEYS.map((key) => ({ key })) }))
  })
  afterEach(async () => {
    await registry.close()
    await rm(folder, { recursive: true, force: true })
  })

  const offered = async (line: string, environment: Record<string, string> = { CAIRN_URL: registry.url }) => {
    const { code, out, err } = await cairn(['__complete', ...line.split(' ')], { folder, environment })
    assert.deepEqual([code, err], [0, ''])
    return out.replace(/\t.*/g, '').trim().split('\n').join(' ')
  }

  for (const [line, words] of Object.entries({
    sea: 'search',
    'help backup l': 'list',
    'repo rem': 'remove removed',
    'node --cache-b': '--cache-bytes',
    'repo update web --ho': '--host',
    'repo create web --type ': 'local remote virtual',
    'repo create web --type=r': '--type=remote',
    'repo create web --format con': 'conan conda',
    'sbom get --format ': 'cyclonedx spdx',
    'completion ': 'bash zsh fish powershell',
    'repo create ': '',
    'project update ': '',
    'upload web ': '',
  }))
    it(`"cairn ${line}" is completed without asking the registry`, async () => {
      assert.deepEqual([await offered(line), registry.seen], [words, []])
    })

  for (const [line, words] of Object.entries({
    'repo show n': 'npm-all npm-local',
    'repo delete --yes w': 'web',
    'upload --field a=b w': 'web',
    'search left --repository w': 'web',
    'export out npm-all w': 'web',
    'get w': 'web/',
  }))
    it(`"cairn ${line}" is completed with the repositories that have plain names`, async () => {
      assert.equal(await offered(line), words)
    })

  it('repositories come from the registry that --url names in the line', async () => {
    assert.equal(await offered(`repo show --url ${registry.url} w`, { CAIRN_URL: `${registry.url}/other` }), 'web')
    assert.match(registry.seen[0]?.path ?? '', /^\/api\/v1\/repositories\?name=w/)
  })

  it('a registry that refuses or never answers yields no completions and no message', async () => {
    registry.intercept = (_request, reply) => Boolean(json(reply, 401, { detail: 'Log in' }))
    assert.equal(await offered('repo show '), '')
    registry.intercept = () => true
    assert.equal(await offered('repo show '), '')
  })

  it('bash offers what the program says, and evaluates neither the line nor the names', async () => {
    const script = `cairn() { "$NODE" "$PROGRAM" "$@"; }
      source <(cairn completion bash)
      tab() { COMP_LINE=$1 COMP_POINT=\${#1}; _cairn cairn "$2"; echo "\${COMPREPLY[*]}"; }
      tab 'cairn repo show ' ''
      tab 'cairn search $(touch evaluated) --format=mav' mav`
    const { PATH } = process.env
    const env = {
      PATH,
      HOME: folder,
      CAIRN_URL: registry.url,
      NODE: process.execPath,
      PROGRAM: built('deploy/cairn.js'),
    }
    const { stdout } = await promisify(execFile)('bash', ['--norc', '-c', script], { cwd: folder, env })
    assert.equal(stdout, 'npm-all npm-local web\nmaven\n')
    assert.deepEqual(await readdir(folder), [])
  })
})
