/** Conan reads from the real conan_server, which demands a log-in. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { installed, ofPython } from '../../clients/client.js'
import { startServer } from '../../import/verifying.js'
import { type ConanRevision, conanBinary, conanRecipe } from '../../support/conan-package.js'
import { freePort } from '../../support/ports.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'

const CONAN = ofPython('conan')
const SERVER = installed('conan_server', '../../conan-server/bin/python')
const [username, password] = ['builder', 'the-password-of-the-upstream']

async function conanServer(folder: string) {
  const port = await freePort()
  const url = `http://127.0.0.1:${port}/`
  const settings = `jwt_secret: ${'j'.repeat(32)}\njwt_expire_minutes: 120\nssl_enabled: False\nport: ${port}\npublic_port:\nhost_name: 127.0.0.1\ndisk_storage_path: ./data`
  const rights = ['read', 'write'].map((action) => `[${action}_permissions]\n*/*@*/*: ${username}\n`).join('')
  await writeFile(join(folder, 'server.conf'), `[server]\n${settings}\n${rights}[users]\n${username}: ${password}\n`)
  // The program's own launcher listens on every interface.
  const launch = `from conans.server.launcher import ServerLauncher as L; L(server_dir="${folder}").server.run(host="127.0.0.1")`
  const stop = await startServer([SERVER.command?.[0] ?? SERVER.name, '-c', launch], url, join(folder, 'log'))
  const send = async (method: string, path: string, authorization: string, body?: Uint8Array) => {
    const reply = await fetch(new URL(path, url), { method, headers: { authorization }, body: body ?? null })
    assert.ok(reply.ok, `${method} ${path}: ${reply.status}`)
    return reply.text()
  }
  const bearer = `Bearer ${await send('GET', '/v2/users/authenticate', `Basic ${btoa(`${username}:${password}`)}`)}`
  const upload = async ({ path, files }: Pick<ConanRevision, 'path' | 'files'>) => {
    for (const { name, bytes } of files) await send('PUT', `${path}/files/${name}`, bearer, bytes)
  }
  /** A recipe with one binary, which suits every machine. */
  const publish = async (reference: string, { note = '', build = '' } = {}) => {
    const [name, version] = reference.split('/')
    const body = `    name, version = "${name}", "${version}"\n    ${note}\n    def package_id(self): self.info.clear()\n`
    const recipe = conanRecipe(reference, body, [{ name: 'conandata.yml', content: 'patches: {}\n' }])
    const binary = conanBinary(recipe, {}, [{ name: 'include/all.h', content: `// ${reference} ${note} ${build}\n` }])
    for (const revision of [recipe, binary]) await upload(revision)
    return { recipe, binary }
  }
  const remove = ({ path }: ConanRevision) => send('DELETE', path, bearer)
  return { url, upload, publish, remove, close: async () => void (await stop()) }
}

function conan(machine: ComparedMachine, args: string[], options: ComparedRunOptions = {}) {
  const variables = machine.isDirect ? { CONAN_LOGIN_USERNAME: username, CONAN_PASSWORD: password } : {}
  // Only the upstream asks the client to log in.
  return machine.run(CONAN, args, { variables, unsteady: /^.*(?:needs authentication|Please log in).*$/gm, ...options })
}

const list = (machine: ComparedMachine, pattern: string) =>
  conan(machine, ['list', pattern, '--remote', 'up', '--format', 'json'], { isListing: true })

async function install(machine: ComparedMachine, folder: string): Promise<void> {
  const requires = ['moss/[>=1 <2]', 'libstdc++/1.0+b.1', 'fern/[*]@corp/stable', 'lichen/cci.20240101@corp']
  await machine.write({
    '../home/.conan2/remotes.json': JSON.stringify({ remotes: [{ name: 'up', url: machine.url, verify_ssl: true }] }),
    '../home/.conan2/profiles/default': '[settings]\nos=Linux\n',
    'conanfile.txt': `[requires]\n${requires.join('\n')}\n`,
  })
  const results = ['--lockfile-out', `${folder}/conan.lock`, '--deployer', 'full_deploy', '--deployer-folder', folder]
  await conan(machine, ['install', '.', '--update', ...results])
}

const DEPRECATED = { note: 'deprecated = "fern"' }

compare<Awaited<ReturnType<typeof conanServer>>>({
  format: 'conan',
  title: 'Conan installs and lists packages of a private server',
  clients: [CONAN, SERVER],
  upstream: conanServer,
  remote: () => ({ upstream_auth: { username, password } }),
  steps: [
    {
      title: 'ranges, users and channels, plus signs and a deprecation',
      change: async ({ publish, upload }) => {
        const others = ['moss/1.9/_/_', 'moss/2.0-rc.1/_/_', 'moss/1.99/ann/testing', 'libstdc++/1.0+b.1/_/_']
        for (const reference of [...others, 'fern/1.0/corp/stable', 'fern/3.0/corp/testing']) await publish(reference)
        await publish('lichen/cci.20240101/corp/_', DEPRECATED)
        const { recipe } = await publish('moss/1.10/_/_')
        await upload(conanBinary(recipe, { os: 'Windows' }))
        await upload({ ...recipe, files: [{ name: 'metadata/logs/build.log', bytes: Buffer.from('first') }] })
      },
      run: (machine) => install(machine, 'first'),
      files: ['first'],
    },
    {
      title: 'lists and searches find the references of all users',
      run: async (machine) => {
        for (const pattern of ['*', 'moss/*#*:*#*', 'FERN']) await list(machine, pattern)
      },
      files: [],
    },
    {
      title: 'a release, a new revision of a recipe, and a rebuilt binary',
      change: async ({ publish }) => {
        await publish('fern/1.1/corp/stable')
        await publish('moss/1.10/_/_', { note: 'description = "patched"' })
        await publish('libstdc++/1.0+b.1/_/_', { build: 'again' })
      },
      run: (machine) => install(machine, 'second'),
      files: ['second'],
    },
    {
      title: 'a revision, a binary and a version are removed, and metadata is replaced',
      isOnNewMachine: true,
      change: async ({ publish, remove, upload }) => {
        const { recipe } = await publish('moss/1.10/_/_')
        await upload({ ...recipe, files: [{ name: 'metadata/logs/build.log', bytes: Buffer.from('second') }] })
        await remove((await publish('moss/1.10/_/_', { note: 'description = "patched"' })).recipe)
        await remove((await publish('libstdc++/1.0+b.1/_/_', { build: 'again' })).binary)
        await remove((await publish('fern/1.1/corp/stable')).recipe)
      },
      run: async (machine) => {
        await install(machine, 'third')
        await conan(machine, ['download', 'moss/1.10', '--remote', 'up', '--only-recipe', '--metadata', '*'])
        await list(machine, '*/*#*')
      },
      files: ['third', '../home/.conan2/p'],
      unsteady: /\.conan2\/p\/(?!.*metadata)/,
    },
  ],
})
