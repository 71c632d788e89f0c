/** What the page of a commit shows. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { decodeFacts, factsOf, readmeOr, spellingOf } from '../text/facts.js'
import { CodeWarning } from './code-warning.js'
import { entryIn } from './entry.js'

export function facts(commit: Manifest): VersionFacts {
  const recorded = commit.package
  const { name, about, readme, files, warning } = entryIn(commit)
  if (name !== '' && name.toLowerCase() !== recorded) return { description: `Another name of ${name}` }
  const found = new CodeWarning()
  if (warning === undefined) for (const { path } of files) found.note(path)
  return factsOf({
    ...decodeFacts({ about }),
    name: spellingOf(name, recorded),
    readme: readmeOr(readme),
    warning: warning || found.text || undefined,
  })
}
