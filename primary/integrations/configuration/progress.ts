/** Reports a run line by line while it works, so that a client knows what was done if the run or the connection breaks off. */
import { PassThrough } from 'node:stream'
import type { ConfigurationProgress, ConfigurationResult } from '../../../protocol/rest/shapes/configuration.js'

export type ReportProgress = (line: ConfigurationProgress) => void

/** The run begins at once, and goes on if nobody reads. `sentenceOf` explains an error to the client. */
export function progressOf(
  run: (report: ReportProgress) => Promise<ConfigurationResult>,
  sentenceOf: (error: unknown) => string,
): AsyncGenerator<ConfigurationProgress, void, undefined> {
  const lines = new PassThrough({ objectMode: true })
  const report: ReportProgress = (line) => void (lines.destroyed || lines.write(line))
  report({ kind: 'checking' })
  void run(report)
    .then(
      (result) => report({ kind: 'ended', result }),
      (error) => report({ kind: 'failed', message: sentenceOf(error) }),
    )
    .then(() => lines.destroyed || lines.end())
  return (async function* () {
    yield* lines
  })()
}
