// Builds the small client: the program `cairn` from the same sources, without the servers, as an npm package that has no dependencies.
// Equal sources give an equal archive, so that a node of the primary's version need not download it.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative, resolve, sep } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build, transform } from 'esbuild'
import { billOf, licenceText, npmComponent } from '../packaging/bill.mjs'

/** Public registries refuse new names with capitals, so `npm update -g` can never replace the client with a stranger's package. */
const NAME = 'Cairn-Client'
const ENTRY = 'dist/deploy/cairn.js'

/** Where a command imports one of these on demand, it gets a module that throws. */
const SERVERS = /^(?:primary\/|node\/|admin\/|deploy\/(?:up[./]|worker))/
/** These read files for `cairn apply` and `cairn audit verify`, and start nothing. */
const SHARED = /^primary\/(?:integrations\/configuration\/(?:document|files)|people\/accounts\/audit-chain)\.js$/
/** Commands import these at once, but only to run a server. Each of their functions throws. */
const STUBBED =
  /[\\/](?:deploy[\\/](?:claim|node-folder|ports|signals|config[\\/]parts|doctor[\\/]local)|observe[\\/]log)\.ts$/

/** `options`: those of the full program's bundle, with its `entryPoints`. Writes the archive and the list of its sources into `outdir`. */
export async function buildSmallClient({ outdir, entryPoints, ...options }) {
  const root = options.absWorkingDir
  const readJson = (...path) => JSON.parse(readFileSync(join(root, ...path), 'utf8'))
  const { version, license, engines } = readJson('package.json')
  const threads = Object.entries(entryPoints).filter(([, source]) => !SERVERS.test(source) && !/^test/.test(source))
  const folder = mkdtempSync(join(tmpdir(), 'cairn-client-'))
  const write = (name, content) =>
    writeFileSync(join(folder, name), typeof content === 'string' ? content : `${JSON.stringify(content, null, 2)}\n`)
  try {
    const { metafile } = await build({
      ...options,
      outdir: join(folder, 'dist'),
      entryPoints: { ...Object.fromEntries(threads), 'deploy/cairn': 'deploy/small-client/main.ts' },
      plugins: [withoutServers(root)],
      define: { SMALL_CLIENT: 'true' },
      minify: true,
      sourcemap: false,
    })
    const sources = sourcesOf(metafile)
    const packages = [...new Set(sources.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []))]
    const locked = readJson('package-lock.json').packages
    const components = packages.map((one) => npmComponent(readJson(one, 'package.json'), locked[one]))
    const description = 'The commands of Cairn that talk to a registry.'
    const manifest = { name: NAME, version, description, license, private: true, type: 'module', bin: { cairn: ENTRY } }
    write('package.json', { ...manifest, engines: { node: engines.node } })
    write('LICENSE', readFileSync(join(root, 'LICENSE'), 'utf8'))
    write('licences.txt', packages.map((one) => licenceText(join(root, one))).join('\n'))
    write('bill.cdx.json', billOf(manifest, components))
    write('dist/help.txt', recordHelp(folder))
    mkdirSync(join(outdir, 'program'), { recursive: true })
    writeFileSync(join(outdir, 'program', `cairn-client-${version}.tgz`), await archiveOf(folder, root))
    writeFileSync(join(outdir, 'small-client.json'), JSON.stringify(sources))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function withoutServers(root) {
  const stub = (code) => ({
    contents: `import { needFullProgram } from './deploy/small-client/edition.js'\n${code}`,
    resolveDir: root,
  })
  return {
    name: 'without-servers',
    setup: ({ onResolve, onLoad }) => {
      onResolve({ filter: /^\..*\/(?:primary\/|node\/|admin\/|up[./]|workers\.)/ }, ({ kind, path, resolveDir }) => {
        const target = relative(root, resolve(resolveDir, path)).replaceAll(sep, '/')
        const isServer = kind === 'dynamic-import' && SERVERS.test(target) && !SHARED.test(target)
        return isServer ? { path: 'servers', namespace: 'stub' } : undefined
      })
      onLoad({ filter: /^/, namespace: 'stub' }, () => stub('needFullProgram()'))
      onLoad({ filter: STUBBED }, ({ path }) => {
        const functions = [...readFileSync(path, 'utf8').matchAll(/^export (?:async )?function (\w+)/gm)]
        return stub(functions.map(([, name]) => `export const ${name} = () => needFullProgram()`).join('\n'))
      })
      // Zod's messages in other languages are half of its code, and would be loaded by every command.
      onLoad({ filter: /zod[\\/]v4[\\/]locales[\\/]index\.js$/ }, () => ({
        contents: "export { default as en } from './en.js'",
      }))
    },
  }
}

/** The files that have code in the bundle. */
function sourcesOf({ outputs }) {
  const inputs = Object.values(outputs).flatMap((output) => Object.entries(output.inputs))
  const paths = inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([path]) => path)
  return [...new Set(paths)].filter((path) => !STUBBED.test(`/${path}`) && !path.startsWith('stub:')).sort()
}

/** The last line would name the registry of the machine that builds. */
function recordHelp(folder) {
  const help = execFileSync(process.execPath, [ENTRY, '--help'], {
    cwd: folder,
    env: { HOME: folder },
    encoding: 'utf8',
  })
  return help.replace(/^Manual: .*$/m, 'Manual: /docs, at the address of your registry')
}

async function archiveOf(folder, root) {
  const { code } = await transform(readFileSync(join(root, 'protocol/runtime/tar-entry.ts')), { loader: 'ts' })
  const { tarEntry } = await import(`data:text/javascript,${encodeURIComponent(code)}`)
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)).replaceAll(sep, '/'))
    .sort()
    .map((name) => tarEntry(`package/${name}`, readFileSync(join(folder, name)), name === ENTRY ? 0o755 : 0o644))
  return gzipSync(Buffer.concat([...entries, Buffer.alloc(1024)]))
}
