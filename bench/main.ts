/**
 * `main.js` runs benches and prints a table and the raw figures. `HELP` has its arguments. The exit code is 1
 * if a bench could not run, and 2 for invalid arguments; a missed target is a normal result.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { verdict } from './bench.js'
import { benches, regularBenches } from './benches.js'
import { commit, describe, machine, ROOT, summary } from './machine.js'
import { published, RunInProgress, wholeRun } from './publication.js'
import { details, type Reported, table } from './report.js'
import { type RunOptions, runBenches } from './run.js'

const HELP = `usage: npm run bench -- [name …] [--quick] [--full] [--json FILE] [--save FILE]
       npm run bench -- --publish

${benches.map(({ name, title }) => `  ${name.padEnd(18)}${title}`).join('\n')}
  all               every one of them (the default)
`

/** These variables leave parts of benches out. */
const PARTIAL = ['CAIRN_BENCH_PARTS', 'OFFICE_SITUATIONS', 'OFFICE_PROJECTS']

process.exitCode = await main(process.argv.slice(2))

async function main(argv: string[]): Promise<number> {
  const asked = parse(argv)
  if (typeof asked === 'string') return usage(asked)
  const { quick, full, json, save, publish, chosen } = asked
  const interrupted = new AbortController()
  process.once('SIGINT', () => interrupted.abort())
  process.once('SIGTERM', () => interrupted.abort())
  const say = (sentence: string) => process.stderr.write(`${sentence}\n`)
  const found = machine()
  const circumstances = `${commit()}, ${quick ? 'a quick run, ' : ''}${summary(found)}`
  process.stdout.write(`${describe(found)}\n\n`)
  const options = { quick, full, say, signal: interrupted.signal, onResult: print }
  const results = await (publish ? runAndPublish(circumstances, options) : runBenches(chosen, options))
  process.stdout.write(`${table(results)}\n`)
  if (json !== undefined) await writeFile(json, report({ machine: found, quick, full, results }))
  if (save !== undefined)
    await writeFile(save, published(await readFile(save, 'utf8').catch(() => ''), circumstances, results))
  return results.some(({ failed }) => failed !== undefined) ? 1 : 0
}

/** An interrupted run publishes nothing. */
async function runAndPublish(circumstances: string, options: RunOptions): Promise<Reported[]> {
  const run = await RunInProgress.open(join(ROOT, '.build', 'bench-run.json'), circumstances)
  const earlier = [...run.finished]
  const left = regularBenches.filter(({ name }) => !earlier.some(({ bench }) => bench === name))
  const onResult = async (result: Reported) => {
    await options.onResult(result)
    await run.note(result)
  }
  const all = [...earlier, ...(await runBenches(left, { ...options, onResult }))]
  const results = regularBenches.flatMap(({ name }) => all.filter(({ bench }) => bench === name))
  const file = join(ROOT, 'bench', 'results.txt')
  if (!options.signal.aborted) await writeFile(file, wholeRun(circumstances, results, await readFile(file, 'utf8')))
  return results
}

function print({ bench, rows, seconds, failed }: Reported): void {
  const text = failed === undefined ? rows.map(details).join('\n') : `failed: ${failed}`
  process.stdout.write(`${bench} (${seconds.toFixed(0)} s)\n${text}\n\n`)
}

function report(content: { results: Reported[] } & Record<string, unknown>): string {
  const results = content.results.map((result) => ({
    ...result,
    rows: result.rows.map((row) => ({ ...row, verdict: verdict(row) })),
  }))
  return `${JSON.stringify({ ...content, at: new Date().toISOString(), results }, undefined, 2)}\n`
}

function parse(argv: string[]) {
  try {
    const { values, positionals } = parseArgs({
      args: argv,
      allowPositionals: true,
      options: {
        quick: { type: 'boolean', default: false },
        full: { type: 'boolean', default: false },
        json: { type: 'string' },
        save: { type: 'string' },
        publish: { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    })
    if (values.help) return ''
    const isPartial = positionals.length > 0 || values.quick || values.full || PARTIAL.some((name) => process.env[name])
    if (values.publish && isPartial)
      return `--publish runs all regular benches at their regular size, without names, --quick, --full or ${PARTIAL.join(', ')}.`
    const names = positionals.includes('all') ? [] : positionals
    const unknown = names.find((name) => !benches.some((bench) => bench.name === name))
    if (unknown !== undefined) return `There is no bench ${unknown}.`
    const chosen = names.length === 0 ? benches : benches.filter(({ name }) => names.includes(name))
    return { ...values, chosen }
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

function usage(complaint: string): number {
  if (complaint === '') {
    process.stdout.write(HELP)
    return 0
  }
  process.stderr.write(`${complaint}\n\n${HELP}`)
  return 2
}
