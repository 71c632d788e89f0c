// `official-uws.mjs ARCHIVE [SHA256]`: replaces the republished uWebSockets.js in node_modules with an official release. Its makers publish
// only Git tags, so ARCHIVE is the URL or the file of a tag's .tar.gz. Nothing in the archive is run.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const modules = fileURLToPath(new URL('../../node_modules', import.meta.url))
/** 137 stands for Node 24, which the image runs. Without a binary for it, Cairn would fall back to Node's own engine. */
const NEEDED = ['package.json', 'uws.js', 'uws_linux_x64_137.node', 'uws_linux_arm64_137.node']
const DOWNLOAD_MS = 600_000

try {
  const [source, sha256] = process.argv.slice(2)
  if (!source) throw new Error('Usage: official-uws.mjs ARCHIVE [SHA256]')
  const archive = /^https?:\/\//.test(source) ? await download(source) : readFileSync(source)
  const found = createHash('sha256').update(archive).digest('hex')
  if (sha256 && sha256.toLowerCase() !== found) throw new Error(`The archive has the SHA-256 ${found}, not ${sha256}`)
  const version = install(archive)
  process.stdout.write(`uWebSockets.js ${version} is installed, from an archive with the SHA-256 ${found}\n`)
} catch (error) {
  process.stderr.write(`${error.message}${error.cause ? `: ${error.cause.message}` : ''}\n`)
  process.exit(1)
}

async function download(url) {
  const reply = await fetch(url, { signal: AbortSignal.timeout(DOWNLOAD_MS) })
  if (!reply.ok) throw new Error(`The download of the archive was answered with ${reply.status}`)
  return Buffer.from(await reply.arrayBuffer())
}

function install(archive) {
  const folder = mkdtempSync(join(modules, '.uws-'))
  try {
    execFileSync('tar', ['-xzf', '-', '--strip-components=1', '--no-same-owner', '-C', folder], { input: archive })
    const missing = NEEDED.find((name) => !existsSync(join(folder, name)))
    if (missing) throw new Error(`The archive has no ${missing}; use a release of uWebSockets.js that supports Node 24`)
    // The bill of materials names this digest in place of the one in package-lock.json (complete.mjs).
    writeFileSync(join(folder, 'archive-integrity'), `sha512-${createHash('sha512').update(archive).digest('base64')}`)
    const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
    rmSync(join(modules, 'uWebSockets.js'), { recursive: true, force: true })
    renameSync(folder, join(modules, 'uWebSockets.js'))
    return version
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
