/** Counts which lines of the product the test processes of a run have executed. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { packageRoot } from '../../deploy/root.js'

const LEAST_LINES_PERCENT = 90
const PRODUCT = ['protocol', 'formats', 'primary', 'node', 'admin', 'deploy']

const root = packageRoot()
const counted = join(root, 'coverage', 'tmp')
const parts = join(root, 'coverage', 'parts')
const program = join(root, 'dist', 'program')

/** Prepares the folder into which coverage-preload.ts writes. With `isContinued`, it keeps what other parts have counted in this build. */
export function prepareCoverage({ isContinued }: { isContinued: boolean }): void {
  const build = readFileSync(join(root, 'dist', '.cairn-sources'), 'utf8')
  if (!isContinued || !existsSync(join(parts, build))) rmSync(join(root, 'coverage'), { recursive: true, force: true })
  for (const folder of [counted, join(parts, build)]) mkdirSync(folder, { recursive: true })
}

/** Notes that a part has run. Returns how many different parts have. */
export function countPart(part: number): number {
  writeFileSync(join(parts, `${part}.done`), '')
  return readdirSync(parts).filter((name) => name.endsWith('.done')).length
}

/** The command that reports the coverage. It ends with 1 when too few lines are covered. */
export function coverageReport(): string[] {
  writeFileSync(join(counted, 'source-maps.json'), JSON.stringify(sourceMaps()))
  return [
    join(root, 'node_modules', 'c8', 'bin', 'c8.js'),
    'report',
    '--all',
    // What counts is the source, whether it ran as a module or within the bundled program.
    '--exclude-after-remap',
    '--extension=.ts',
    ...PRODUCT.map((name) => `--include=${name}/**`),
    '--check-coverage',
    `--lines=${LEAST_LINES_PERCENT}`,
    '--branches=0',
    '--functions=0',
    '--statements=0',
    '--reporter=text-summary',
    '--reporter=lcovonly',
    '--reports-dir=coverage',
    `--temp-directory=${counted}`,
  ]
}

/** The source maps of the bundled program in the form of V8's coverage. c8 finds the product's sources among them only by whole paths. */
function sourceMaps(): unknown {
  const names = readdirSync(program).filter((name) => name.endsWith('.js.map'))
  const maps = names.map((name) => {
    const data = JSON.parse(readFileSync(join(program, name), 'utf8')) as { sources: string[] }
    const sources = data.sources.map((source) => join(program, source))
    return [pathToFileURL(join(program, name.slice(0, -'.map'.length))).href, { data: { ...data, sources } }]
  })
  return { result: [], 'source-map-cache': Object.fromEntries(maps) }
}
