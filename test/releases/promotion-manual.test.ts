/** Follows the page about promotion to the letter, with the real npm, skopeo and apt, which read from a node. */
import assert from 'node:assert/strict'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { type Client, missing, newHome, program, succeeds } from '../clients/client.js'
import { aptRoot } from '../support/apt-root.js'
import { debOf } from '../support/debian-package.js'
import { writeLayout } from '../support/oci-layout.js'
import { tgz } from '../support/tar-writer.js'
import { type Commands, StagedFleet } from './staged-fleet.js'

const [NPM, SKOPEO, APT, CURL] = [program('npm'), program('skopeo'), program('apt-get'), program('curl')]
const skip = [NPM, SKOPEO, APT, CURL].map((client) => missing(client).skip).find(Boolean) ?? false

let staged: StagedFleet
before(async () => {
  staged = await StagedFleet.open({ nodes: 1 })
})
after(() => staged?.fleet.close())

it('the page leads from three repositories to a rollback', { skip }, async () => {
  const page = await readFile(join(packageRoot(), 'admin/manual/repositories/promotion.md'), 'utf8')
  const blocks = [...page.matchAll(/^```sh\n(.*?)\n```/gms)].map(([, block = '']) => block.split('\n'))
  const [setUp, toStaging, approve, toProduction, rollBack, ...others] = blocks
  assert.deepEqual(others, [])
  const follow = async (lines: string[] | undefined, as: Commands = staged.admin) => {
    for (const line of lines ?? assert.fail('a block is missing')) await as.run(line.replace(/^cairn /, ''))
  }
  const approvers: Commands[] = []
  const approveAll = async (lines: string[] | undefined) => {
    for (const approver of approvers) await follow(lines, approver)
  }

  await follow(setUp)
  for (const name of ['ann', 'bob'])
    approvers.push(await staged.user(name, { '*': ['read'], '*-production': ['write'] }))
  // An earlier release takes the same way, so that the rollback has something to return to.
  const earlier = (lines: string[] | undefined) => lines?.map((line) => line.replaceAll('1.4', '1.3'))
  await staged.npm('npm-dev', 'web', '1.3.0')
  await staged.deb('apt-dev', 'shop-agent', '1.3.0')
  const old = await staged.image('images-dev', 'shop', ['1.3', 'latest'], ['1.3'])
  await follow(earlier(toStaging))
  await approveAll(earlier(approve))
  await follow(earlier(toProduction))

  const recent = await publish('1.4')
  await follow(toStaging)
  assert.match(await staged.admin.refused('release promote shop-1.4 --to production'), /0 of 2 approvals/)
  await approveAll(approve)
  await follow(toProduction)
  assert.deepEqual(await installedFromProduction(), ['web-1.4.0.tgz', recent, 'shop-agent_1.4.0_amd64.deb'])
  await follow(rollBack)
  assert.deepEqual(await installedFromProduction(), ['web-1.3.0.tgz', old, 'shop-agent_1.3.0_amd64.deb'])
})

/** A new machine whose clients have the administrator's token for a registry. */
async function machine(url: string) {
  const home = await newHome(staged.fleet.dir)
  const { host } = new URL(url)
  const { token } = staged.admin
  const tokens = ['dev', 'production'].map((stage) => `//${host}/repository/npm-${stage}/:_authToken=${token}\n`)
  await writeFile(join(home, '.npmrc'), tokens.join(''))
  const run = (client: Client, args: string[], variables = {}, cwd = home) =>
    succeeds(client, args, { cwd, home, variables })
  return { home, host, credentials: `admin:${token}`, run }
}

/** Returns the digest of the image. */
async function publish(version: string): Promise<string> {
  const url = staged.fleet.primaryUrl
  const { home, host, credentials, run } = await machine(url)
  await mkdir(join(home, 'web'))
  await writeFile(join(home, 'web/package.json'), JSON.stringify({ name: 'web', version: `${version}.0` }))
  await run(NPM, ['publish', '--registry', `${url}/repository/npm-dev/`], {}, join(home, 'web'))
  const digest = await writeLayout(join(home, 'image'), tgz([{ name: 'version', content: version }]))
  for (const tag of [version, 'latest'])
    await run(SKOPEO, [
      'copy',
      '--dest-tls-verify=false',
      '--dest-creds',
      credentials,
      'oci:image:image',
      `docker://${host}/images-dev/shop:${tag}`,
    ])
  await writeFile(join(home, 'agent.deb'), debOf({ package: 'shop-agent', version: `${version}.0` }))
  await run(CURL, ['-fsS', '-u', credentials, '-T', 'agent.deb', `${url}/repository/apt-dev/pool/stable/main/upload`])
  return digest
}

/** What the clients get when they ask for the newest of each. apt verifies the signature of the suite. */
async function installedFromProduction(): Promise<(string | undefined)[]> {
  await staged.fleet.settled()
  const [url = ''] = staged.fleet.nodeUrls
  const { home, host, credentials, run } = await machine(url)
  await run(NPM, ['pack', 'web', '--registry', `${url}/repository/npm-production/`])
  const image = `docker://${host}/images-production/shop:latest`
  await run(SKOPEO, [
    'copy',
    '--src-tls-verify=false',
    '--src-creds',
    credentials,
    '--digestfile',
    'digest',
    image,
    'dir:pulled',
  ])
  const variables = await aptRoot(join(home, 'root'), {
    'key.asc': (await staged.get('apt-production/key.asc', url)).text,
    'etc/apt/auth.conf': `machine ${url} login admin password ${staged.admin.token}\n`,
    'etc/apt/sources.list': `deb [signed-by=${home}/root/key.asc] ${url}/repository/apt-production stable main\n`,
  })
  for (const args of [['update'], ['download', 'shop-agent']]) await run(APT, args, variables)
  const files = await readdir(home)
  const digest = await readFile(join(home, 'digest'), 'utf8')
  return [files.find((file) => file.endsWith('.tgz')), digest, files.find((file) => file.endsWith('.deb'))]
}
