/** What the command line, nodes and the primary agree on about builds: the facts about a run of a CI system, and the mark on its publishes. */
import { BUILD_FACTS, type BuildFact, type BuildFacts } from '../records/workload.js'

/** The node of `cairn run` sets it on the requests that it forwards. Its value is the random id of the step. */
export const BUILD_STEP_HEADER = 'x-cairn-build-step'
export const LONGEST_FACT = 400

/** Keeps the facts that have a value, without control characters, and addresses only without what may be a credential. */
export function cleanFacts(given: Partial<Record<BuildFact, string | undefined>>): BuildFacts {
  const facts: BuildFacts = {}
  for (const fact of BUILD_FACTS) {
    const text = given[fact]?.replace(/\p{C}/gu, '').trim() ?? ''
    const clean = fact === 'url' || fact === 'source' ? withoutCredentials(text) : text
    if (clean !== '' && (fact !== 'url' || /^https?:\/\//.test(clean)))
      facts[fact] = clean.slice(0, LONGEST_FACT).replace(/\p{Cs}/u, '')
  }
  return facts
}

/** Returns '' for an address in which the end of the credentials cannot be told. */
function withoutCredentials(address: string): string {
  const [, scheme = '', rest = ''] = /^(?=.*$)([a-z][\w+.-]*:\/\/)?(?:[^/?#]*@)?(.*)/i.exec(address) ?? []
  if (rest.includes('@')) return ''
  // Azure Pipelines and TeamCity name a run in the query.
  const run = /[?&](buildId=\d+)(?:[&#]|$)/.exec(rest)?.[1]
  return `${scheme}${rest.replace(/[?#].*/, '')}${run ? `?${run}` : ''}`
}
