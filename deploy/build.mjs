// `build.mjs FOLDER`: builds the program, and every source as a module of its own for tests and benches. The program is bundled with the
// packages that it uses, since loading two thousand small files takes longer than everything else in a start. What is imported only when it
// is needed stays in files of its own. With `--only-program` after the folder, the modules are left out, which halves the time.
// The program carries the small client, which primaries and nodes serve.
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { buildSmallClient } from './small-client/build.mjs'

const root = join(dirname(fileURLToPath(import.meta.url)), '..')
const outdir = resolve(root, process.argv[2] ?? 'dist')
const SOURCES = ['protocol', 'primary', 'node', 'formats', 'admin', 'deploy', 'bench', 'test']
const files = SOURCES.filter((folder) => existsSync(join(root, folder))).flatMap((folder) =>
  readdirSync(join(root, folder), { recursive: true })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join(folder, name)),
)
/** A reading process loads these by their names: see protocol/runtime/reading/README.md. */
const readers = files.filter((file) => file.endsWith('.reader.ts') && !file.startsWith('test/'))
/** What runs as a process or a thread, and what format modules import. Threads lie beside the code that starts them. */
const PROGRAMS = {
  'deploy/cairn': 'deploy/cairn.ts',
  'program/format': 'deploy/format-modules/format.ts',
  'program/scrypt-worker': 'primary/people/accounts/scrypt-worker.ts',
  'program/plugin-worker': 'primary/integrations/plugins/sandbox/plugin-worker.ts',
  'program/worker-process': 'deploy/worker-process.ts',
  'program/sealing-thread': 'primary/backups/sealing-thread.ts',
  'program/unpacking-worker': 'protocol/runtime/unpacking-worker.ts',
  'program/hashing-worker': 'protocol/stores/blobs/hashing-worker.ts',
  'program/patch-worker': 'protocol/stores/deltas/patch-worker.ts',
  'program/reading-process': 'protocol/runtime/reading/reading-process.ts',
  ...Object.fromEntries(readers.map((file) => [`program/${basename(file, '.ts')}`, file])),
  'test/support/part': 'test/support/part.ts',
  'test/support/parts': 'test/support/parts.ts',
  'test/support/armed': 'test/support/armed.ts',
  'test/support/restoring': 'test/support/restoring.ts',
}
/** Packages with binaries. packaging/complete.mjs puts them beside the program. */
const NOT_BUNDLED = ['uWebSockets.js', 'pg-native']
/** Level is bundled, except for the file that looks for its binary in its own folder. */
const levelBinary = {
  name: 'level-binary',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^\.\/binding$/ }, ({ importer }) =>
      importer.includes('classic-level') ? { path: 'classic-level/binding.js', external: true } : undefined,
    ),
}

const common = {
  absWorkingDir: root,
  outdir,
  format: 'esm',
  platform: 'node',
  target: 'node24.15',
  sourcemap: true,
  sourcesContent: false,
  logLevel: 'warning',
}

const bundle = {
  ...common,
  entryPoints: Object.fromEntries(Object.entries(PROGRAMS).filter(([, source]) => existsSync(join(root, source)))),
  bundle: true,
  splitting: true,
  chunkNames: 'program/[name]-[hash]',
  metafile: true,
  // An import() of a package in CommonJS would have no names.
  mainFields: ['module', 'main'],
  // Packages in CommonJS require Node's own modules.
  banner: {
    js: "import { createRequire as requireFrom } from 'node:module'\nconst require = requireFrom(import.meta.url)",
  },
}
if (process.argv[3] !== '--only-program') await build({ ...common, entryPoints: files, outbase: '.' })
const [{ metafile }] = await Promise.all([
  build({ ...bundle, external: NOT_BUNDLED, plugins: [levelBinary] }),
  buildSmallClient(bundle),
])
for (const path of Object.keys(metafile.outputs)) if (path.endsWith('.js')) escapeWideCharacters(resolve(root, path))
writeFileSync(join(outdir, 'bundled.json'), JSON.stringify(bundledPackages(metafile)))
writeFileSync(join(outdir, 'program', 'digest'), digestOfCode(join(outdir, 'program')))

/**
 * V8 keeps a file's source in memory, with two bytes for each character if a single one needs that. esbuild leaves such characters in
 * comments, regular expressions and tagged templates. An escape means the same there, except after `String.raw`.
 */
function escapeWideCharacters(path) {
  const source = readFileSync(path, 'utf8')
  const escaped = (found) => (found.length > 1 ? found : `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`)
  if (/[\u0100-\uffff]/.test(source)) writeFileSync(path, source.replace(/\\.|[\u0100-\uffff]/g, escaped))
}

/** Tells two builds of one version apart. What one of them has rendered, the other does not use: see kept-indexes.ts. */
function digestOfCode(folder) {
  const hash = createHash('sha256')
  for (const name of readdirSync(folder).sort()) if (name.endsWith('.js')) hash.update(readFileSync(join(folder, name)))
  return hash.digest('hex')
}

/** Folders of the packages that have code in the program, for its bill of materials. */
function bundledPackages({ outputs }) {
  const shipped = Object.values(PROGRAMS).filter((source) => !source.startsWith('test/'))
  const reached = new Set(Object.keys(outputs).filter((path) => shipped.includes(outputs[path].entryPoint)))
  for (const path of reached) for (const next of outputs[path].imports) if (!next.external) reached.add(next.path)
  const inputs = [...reached].flatMap((path) => Object.entries(outputs[path].inputs))
  const folders = inputs
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .flatMap(([source]) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(source) ?? [])
  return [...new Set(folders)]
}
