/**
 * Preloaded in a run of all tests, or of a part of them: when a process of tests ends, it writes which of the product's own code ran in it, in V8's format.
 * NODE_V8_COVERAGE would do the same for all dependencies and their source maps, which takes longer than many tests.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { type Profiler, Session } from 'node:inspector'
import { pathToFileURL } from 'node:url'
import { threadId } from 'node:worker_threads'

/** Known without the environment, of which some tests hand on only a part. */
const folder = new URL('../../../coverage/tmp/', import.meta.url)
const dist = new URL('../../', import.meta.url).href
const product = ['protocol', 'formats', 'primary', 'node', 'admin', 'deploy'].map((name) => `${dist}${name}/`)
/** The bundled program: the product and its dependencies. */
const bundles = `${dist}program/`

// The hundreds of processes that tests start cover little else, and merging their counts would take minutes.
if (pathToFileURL(process.argv[1] ?? '').href === `${dist}test/runner/together.js`) count()

function count(): void {
  const session = new Session()
  session.connect()
  session.post('Profiler.enable')
  session.post('Profiler.startPreciseCoverage', { callCount: false, detailed: true })
  // The answer arrives before `post` returns.
  process.on('exit', () => session.post('Profiler.takePreciseCoverage', (_, taken) => write(taken.result)))
}

function write(scripts: Profiler.ScriptCoverage[]): void {
  const own = scripts.filter(({ url }) => product.some((start) => url.startsWith(start)))
  const bundled = scripts.filter(({ url }) => url.startsWith(bundles)).map(withoutDependencies)
  const result = [...own, ...bundled]
  if (result.length > 0) writeFileSync(new URL(`${process.pid}-${threadId}.json`, folder), JSON.stringify({ result }))
}

/** The bundler writes the path of each module above its code. V8 lists functions in the order of their places. */
function withoutDependencies(script: Profiler.ScriptCoverage): Profiler.ScriptCoverage {
  const text = readFileSync(new URL(script.url), 'utf8')
  const modules = [...text.matchAll(/^\/\/ ([\w@.-]+)\/\S+\.\w+$/gm)]
  let next = 0
  const functions = script.functions.filter(({ ranges }) => {
    while ((modules[next]?.index ?? Number.POSITIVE_INFINITY) <= (ranges[0]?.startOffset ?? 0)) next++
    return modules[next - 1]?.[1] !== 'node_modules'
  })
  return { ...script, functions }
}
