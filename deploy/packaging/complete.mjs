// `complete.mjs DIST`: adds to a build what it needs outside the clone: the packages with binaries, its commit, and the list of the
// packages in it with their licences. npm would install binaries for every system (uWebSockets.js alone has 257 MB), and other versions of
// their dependencies than were tested. So the build gets a node_modules of its own, with the binaries for Linux only.
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { billOf, LICENCE, licenceText, npmComponent } from './bill.mjs'

const root = join(dirname(fileURLToPath(import.meta.url)), '..', '..')
const dist = resolve(root, process.argv[2] ?? 'dist')
const readJson = (...path) => JSON.parse(readFileSync(join(...path), 'utf8'))

/** The files of each package that are used. 137 stands for Node 24, and 147 for Node 26, which only official releases support. */
const COPIED = {
  'uWebSockets.js': /^(uws\.js|ESM_wrapper\.mjs|uws_linux_(x64|arm64)_(137|147)\.node)$/,
  'classic-level': /^(binding\.js|prebuilds\/(linux-x64|linux-arm64|darwin-x64\+arm64)\/.+)$/,
  'node-gyp-build': /^(index|node-gyp-build)\.js$/,
}

rmSync(join(dist, 'node_modules'), { recursive: true, force: true })
for (const [name, used] of Object.entries(COPIED)) {
  const folder = join(root, 'node_modules', name)
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const file = relative(folder, join(entry.parentPath, entry.name))
    if (entry.isFile() && (used.test(file) || LICENCE.test(file) || file === 'package.json'))
      cpSync(join(folder, file), join(dist, 'node_modules', name, file))
  }
}

const manifest = readJson(root, 'package.json')
const locked = readJson(root, 'package-lock.json').packages
const beside = [...Object.keys(COPIED), ...Object.keys(manifest.dependencies)].map((name) => `node_modules/${name}`)
const folders = [...new Set([...readJson(dist, 'bundled.json'), ...beside])].sort()
const components = folders.map(componentOf)

const about = join(dist, 'about')
mkdirSync(about, { recursive: true })
writeFileSync(join(about, 'commit'), `${findCommit() ?? ''}\n`)
writeFileSync(join(about, 'bill.cdx.json'), `${JSON.stringify(billOf(manifest, components), null, 2)}\n`)
writeFileSync(join(about, 'licences.txt'), folders.map((folder) => licenceText(join(root, folder))).join('\n'))

/** official-uws.mjs leaves the digest of its archive in the folder that it has replaced. */
function componentOf(folder) {
  const installed = readJson(root, folder, 'package.json')
  const digest = join(root, folder, 'archive-integrity')
  if (!existsSync(digest)) return npmComponent(installed, locked[folder])
  const component = npmComponent(installed, { integrity: readFileSync(digest, 'utf8') })
  return { ...component, purl: `pkg:github/unetworking/uwebsockets.js@v${installed.version}` }
}

/** The variable COMMIT, else the commit of the clone. The build of an image has no Git, and gets only the references of .git. */
function findCommit() {
  if (process.env.COMMIT) return process.env.COMMIT
  if (!existsSync(join(root, '.git'))) return undefined
  try {
    return execFileSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8', stdio: 'pipe' }).trim()
  } catch {
    const read = (file) => (existsSync(join(root, '.git', file)) ? readFileSync(join(root, '.git', file), 'utf8') : '')
    const branch = /^ref: (.+)/.exec(read('HEAD'))?.[1]
    const packed = read('packed-refs').split('\n')
    const line = branch ? read(branch) || packed.find((one) => one.endsWith(` ${branch}`)) : read('HEAD')
    return /^[0-9a-f]{40,64}/.exec(line ?? '')?.[0]
  }
}
