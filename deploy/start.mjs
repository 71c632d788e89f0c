#!/usr/bin/env node
// What `npm start` and `npm test` run: needs nothing but Node. Installs from the lock file when that changed, builds when a source
// changed, then becomes the program `cairn` with the arguments that it was given; `test` becomes the runner of the tests, and `manual`
// writes the generated parts of the manual. npm itself runs `prepare`: after it has installed in a clone, and before it packs.
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const root = join(dirname(fileURLToPath(import.meta.url)), '..')
const BUILDER = join(root, 'deploy', 'build.mjs')
const DECLARER = join(root, 'deploy', 'declare.mjs')
const COMPLETER = join(root, 'deploy', 'packaging', 'complete.mjs')
const BUNDLER = join(root, 'node_modules', 'esbuild')
const LOCK_FILE = join(root, 'package-lock.json')
const INSTALL_STAMP = join(root, 'node_modules', '.cairn-lock')
/** npm hands its settings on to the npm that a script starts. These flags undo the settings that would leave packages out. */
const WHOLE_INSTALL = ['--global=false', '--location=project', '--dry-run=false', '--include=dev', '--include=optional']
const SOURCES = ['protocol', 'primary', 'node', 'formats', 'admin', 'deploy', 'bench', 'test']
const parent = process.ppid
const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)

if (major < 26 && !(major === 24 && minor >= 15))
  fail(`Cairn needs Node.js 26, or Node.js 24 from 24.15 on; this is ${process.versions.node}.`)
if (process.argv[2] === 'prepare') await prepare()
else {
  await install()
  await build()
  if (isLeft()) process.exit(1)
  if (process.argv[2] === 'test') await become('test/runner/run.js', process.argv.slice(3))
  else if (process.argv[2] === 'manual') await become('test/support/manual-screens.js', [])
  else await become('deploy/cairn.js', process.argv.slice(2))
}

async function install() {
  if (!existsSync(INSTALL_STAMP) || readFileSync(INSTALL_STAMP, 'utf8') !== wantedInstall()) await installLocked()
}

/** The version of Node does not count: native packages here have one binary for all versions, or one for each. */
function wantedInstall() {
  return `${hash(readFileSync(LOCK_FILE))} ${process.platform}-${process.arch}`
}

/** No dependency needs its install script, so what was installed for packing also serves `npm start`. */
async function installLocked(...flags) {
  process.stderr.write('Installing dependencies from the lock file …\n')
  const npm = process.env.npm_execpath
  const [command, args] = npm?.endsWith('.js') ? [process.execPath, [npm]] : ['npm', []]
  const quietly = ['--no-audit', '--no-fund', '--loglevel=error']
  const status = await run(command, [...args, 'ci', ...WHOLE_INSTALL, ...flags, ...quietly])
  if (status !== 0) fail('The dependencies could not be installed; npm says why above.')
  writeFileSync(INSTALL_STAMP, wantedInstall())
}

/** Ends with 0 only if there is a program afterwards. */
async function prepare() {
  if (isGlobalFromGit())
    fail(
      'npm cannot install Cairn globally from a Git URL: it would link to a temporary clone, and then delete that clone.\n' +
        'Run `npm pack` with the same URL, and then `npm install -g` with the file that it makes.',
    )
  if (isPacking()) await preparePackage()
  else if (existsSync(BUNDLER)) await build()
  // An install without the development dependencies keeps what was built before.
  else if (!existsSync(join(root, 'dist', 'deploy', 'cairn.js')))
    fail('Cairn cannot be built without its development dependencies. Run `npm ci --include=dev`.')
}

async function preparePackage() {
  if (!hasLockedPackages()) await installLocked('--ignore-scripts')
  await build()
  for (const script of [DECLARER, COMPLETER])
    if ((await run(process.execPath, [script, join(root, 'dist')])) !== 0)
      fail('The package could not be made; the reason stands above.')
}

/** npm also prepares a clone when it installs Cairn from there: globally, or for a project in another folder. */
function isPacking() {
  const { npm_command: command, npm_config_local_prefix: project = root } = process.env
  return command === 'pack' || command === 'publish' || project !== root || isGlobal()
}

function isGlobal() {
  return process.env.npm_config_global === 'true' || process.env.npm_config_location === 'global'
}

/**
 * npm prepares a Git URL by running a second `npm install` in a temporary clone, and marks that run with the variable below. The second
 * npm inherits `--global`, so it installs a link to the clone instead of the clone's dependencies. With `--install-links`, both
 * write into one folder at the same time, and fail by chance.
 */
function isGlobalFromGit() {
  return '_PACOTE_NO_PREPARE_' in process.env && isGlobal()
}

/** Compares npm's own list of what it has installed with the lock file. Most optional packages are for other systems. */
function hasLockedPackages() {
  const list = join(root, 'node_modules', '.package-lock.json')
  if (!existsSync(list)) return false
  const [installed, locked] = [list, LOCK_FILE].map((file) => JSON.parse(readFileSync(file, 'utf8')).packages)
  return Object.entries(locked).every(
    ([folder, { version, optional }]) => folder === '' || optional || installed[folder]?.version === version,
  )
}

async function build() {
  const stamp = join(root, 'dist', '.cairn-sources')
  const now = sources()
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === now) return
  process.stderr.write('Building …\n')
  // Beside, then renamed: a part that runs from the old build must not find half of a new one.
  // At the same depth, since source maps name their sources relatively.
  const fresh = join(root, `.dist-${process.pid}`)
  const status = await run(process.execPath, [BUILDER, fresh])
  if (status === 0) {
    writeFileSync(join(fresh, '.cairn-sources'), now)
    replace(fresh, join(root, 'dist'))
  }
  rmSync(fresh, { recursive: true, force: true })
  if (status !== 0) fail('The build failed; the bundler says why above.')
}

/** The exit code. Whoever ends this process, or the npm that runs it, ends its child with everything that the child started. */
function run(command, args) {
  const child = spawn(command, args, { cwd: root, stdio: ['ignore', 2, 2], detached: true })
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP']
  const end = () => {
    // npm does not end when it is asked to; what it leaves is made anew.
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL')
  }
  const watch = setInterval(() => isLeft() && end(), 500)
  for (const signal of signals) process.on(signal, end)
  return new Promise((resolve) => {
    const finish = (status) => {
      clearInterval(watch)
      for (const signal of signals) process.off(signal, end)
      resolve(status ?? 1)
    }
    child.once('error', () => finish(1))
    child.once('exit', finish)
  })
}

/** Has the npm that ran this process ended. */
function isLeft() {
  return process.env.npm_lifecycle_event !== undefined && process.ppid !== parent
}

/** Somebody else's build, finished in the same moment, is as good. */
function replace(from, to) {
  try {
    rmSync(to, { recursive: true, force: true })
    renameSync(from, to)
  } catch (error) {
    if (!existsSync(join(to, '.cairn-sources'))) throw error
  }
}

/** Names, sizes and times of all sources: reading a few hundred entries takes milliseconds. */
function sources() {
  const builders = ['deploy/build.mjs', 'deploy/small-client/build.mjs', 'deploy/packaging/bill.mjs']
  // The program contains its dependencies, and the small client its version.
  const lines = ['tsconfig.json', 'package.json', 'package-lock.json', ...builders].map((name) =>
    statLine(join(root, name)),
  )
  for (const folder of SOURCES) {
    for (const entry of readdirSync(join(root, folder), { withFileTypes: true, recursive: true }))
      if (entry.isFile() && entry.name.endsWith('.ts')) lines.push(statLine(join(entry.parentPath, entry.name)))
  }
  return hash(lines.sort().join('\n'))
}

function statLine(path) {
  const { size, mtimeMs } = statSync(path)
  return `${path} ${size} ${mtimeMs}`
}

/** In this process: whatever signal is sent to it, from a terminal or not, reaches the program once. */
async function become(path, args) {
  const program = join(root, 'dist', path)
  process.argv = [process.execPath, program, ...args]
  await import(pathToFileURL(program).href)
}

function hash(data) {
  return createHash('sha256').update(data).digest('hex')
}

function fail(sentence) {
  process.stderr.write(`${sentence}\n`)
  process.exit(1)
}
