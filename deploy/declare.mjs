// `declare.mjs FOLDER`: writes the types of `cairn/format` into FOLDER/types. Only the npm package needs them, so that `npm start` never
// waits for the compiler.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = join(dirname(fileURLToPath(import.meta.url)), '..')
const outdir = resolve(root, process.argv[2] ?? 'dist', 'types')
const ENTRY = 'deploy/format-modules/types'

const all = mkdtempSync(join(tmpdir(), 'cairn-types-'))
try {
  const compilerOptions = {
    declaration: true,
    emitDeclarationOnly: true,
    incremental: false,
    outDir: all,
    typeRoots: [join(root, 'node_modules', '@types')],
  }
  const project = {
    extends: join(root, 'tsconfig.json'),
    compilerOptions,
    include: [join(root, `${ENTRY}.ts`)],
    exclude: [],
  }
  writeFileSync(join(all, 'tsconfig.json'), JSON.stringify(project))
  const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc')
  execFileSync(process.execPath, [compiler, '-p', all], { stdio: 'inherit' })

  // The compiler also declares the files that only implementations use. Some of those name packages that users do not get.
  rmSync(outdir, { recursive: true, force: true })
  const needed = new Set([`${ENTRY}.d.ts`])
  for (const file of needed) {
    cpSync(join(all, file), join(outdir, file))
    for (const [, name] of readFileSync(join(all, file), 'utf8').matchAll(/(?:from |import\()['"](\.[^'"]+)\.js['"]/g))
      needed.add(join(dirname(file), `${name}.d.ts`))
  }
} finally {
  rmSync(all, { recursive: true, force: true })
}
