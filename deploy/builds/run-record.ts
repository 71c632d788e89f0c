/** Records a step of `cairn run`. Whatever goes wrong is said, and changes nothing for the build. */
import { basename } from 'node:path'
import type { BuildStepWatch } from '../../node/serving/build-step.js'
import { cleanFacts } from '../../protocol/contract/wire/build-step.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client, printable } from '../client.js'
import type { Terminal } from '../terminal.js'
import { ciRunOf } from './ci-variables.js'
import { recordedText, sendReport } from './send-report.js'

export interface EndedStep {
  watch: BuildStepWatch
  /** The first word of the command. The others may hold secrets. */
  program: string
  startedAt: Date
  exitCode: number
  /** What the command line says instead of the CI system. */
  named: { name: string | undefined; number: string | undefined }
}

const PATIENCE_MS = 30_000

export async function recordStep(
  { watch, program, startedAt, exitCode, named }: EndedStep,
  node: { url: string; token: string | undefined },
  terminal: Terminal,
): Promise<void> {
  const say = (sentence: string) => void terminal.err.write(`cairn: ${sentence}\n`)
  const run = ciRunOf(terminal.environment)
  const given = { ...run?.facts, ...cleanFacts(named) }
  if (node.token === undefined) {
    if (Object.keys(given).length > 0) say('The build was not recorded: that needs CAIRN_TOKEN or `cairn login`')
    return
  }
  // A first word such as NAME=VALUE is a mistake, and may be a secret.
  const tool = /^[\w./\\+-]+$/.test(program) ? basename(program).slice(0, 64) : ''
  const step = {
    id: watch.id,
    name: [run?.job?.slice(0, 120), tool].filter(Boolean).join(': ') || undefined,
    started_at: startedAt.toISOString(),
    ended_at: new Date().toISOString(),
    exit_code: exitCode,
  }
  try {
    const client = new Client({ ...node, signal: deadline(PATIENCE_MS) })
    say(recordedText(await sendReport(client, { ...given, step, inputs: await watch.downloads() })))
  } catch (error) {
    say(`The build was not recorded: ${reasonOf(error)}`)
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof RegistryError && error.kind === 'missing') return 'the primary runs an older version of Cairn'
  return printable(error instanceof Error ? error.message : String(error))
}
