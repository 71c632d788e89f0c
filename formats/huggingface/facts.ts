/** What the page of a commit shows, with a warning about files that can run code. These are recognised by their names alone. */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { someOf } from '../../protocol/runtime/some-of.js'
import { decodeFacts, factsOf, readmeOr, spellingOf } from '../text/facts.js'
import { entryIn } from './entry.js'

/** Pickles, formats that can contain pickles, and Keras models, which can contain functions. */
const RUNS_CODE = /\.(?:bin|pt[h2]?|pth\.tar|ckpt|pkl|pickle|joblib|dill|np[yz]|nemo|pdparams|h5|hdf5|keras)$/i
const PLAIN_WEIGHTS = /(?:^|\/)(?:openvino_|ggml-)[^/]{1,255}\.bin$/
const MOST_NAMED = 5

export function canRunCode(path: string): boolean {
  return RUNS_CODE.test(path) && !PLAIN_WEIGHTS.test(path)
}

export function facts(commit: Manifest): VersionFacts {
  const recorded = commit.package
  const { name, about, readme, files } = entryIn(commit)
  if (name !== '' && name.toLowerCase() !== recorded) return { description: `Another name of ${name}` }
  const paths = files.map(({ path }) => path)
  const programs = paths.filter((path) => path.endsWith('.py'))
  const warnings = [
    ...naming('Files of these types can run code when they are loaded', paths.filter(canRunCode)),
    ...naming('With trust_remote_code, clients can run this Python code', programs),
  ]
  return factsOf({
    ...decodeFacts({ about }),
    name: spellingOf(name, recorded),
    readme: readmeOr(readme),
    warning: warnings.join(' ') || undefined,
  })
}

function naming(sentence: string, paths: readonly string[]): string[] {
  return paths.length === 0 ? [] : [`${sentence}: ${someOf(paths, MOST_NAMED)}.`]
}
