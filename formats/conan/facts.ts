/**
 * What a recipe says about its package. Recipes are Python programs, and only the attributes that they set to plain texts are read. The
 * record of a version keeps the attributes of the revision that arrived last.
 */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { ArrivedUpstreamFile } from '../../protocol/format/arrived-file.js'
import type { VersionDependency, VersionFacts } from '../../protocol/format/facts.js'
import { decodeFacts, factsOf, fieldsIn, linksOf, textOr } from '../text/facts.js'
import { parsePath } from './path.js'
import { filePath, parseReference } from './reference.js'

export const CONANFILE = 'conanfile.py'
/** Facts are read from recipes up to this size in bytes. Recipes are written by hand, and much smaller. */
export const CONANFILE_LIMIT = 256 * 1024

const STRING = /"([^"\\\n]*)"|'([^'\\\n]*)'/g
const REQUIRES =
  /\b(tool_requires|build_requires|test_requires|requires)\s*(?:\(|=\s*[([]?)((?:"[^"\n]*"|'[^'\n]*'|[\s,])*)/g
/** These match a call and an attribute whose reference is no plain text. */
const COMPUTED = [
  /\bself\.requires\((?!\s{0,99}(?:ref=)?(?:"[^"\n]{0,400}"|'[^'\n]{0,400}')\s{0,99}[,)])/,
  /^(?: {2}| {4}|\t)requires ?=(?:"[^"\n]{0,400}"|'[^'\n]{0,400}'|[ ,([]|(?<=[,([])\r?\n){0,2000}(?!None)[\w%+.*]/m,
]

export function facts({ meta }: Manifest): VersionFacts {
  return decodeFacts(fieldsIn(meta))
}

/** Every file of a revision, and of its binaries, has the facts of the recipe. */
export async function factsIn({ path, read }: ArrivedUpstreamFile): Promise<VersionFacts | undefined> {
  const known = parsePath(path)
  if (!known || known.isDocument) return undefined
  const source = await read(filePath(known, CONANFILE))
  return source ? factsOfRecipe(source.toString('utf8', 0, CONANFILE_LIMIT)) : {}
}

export function factsOfRecipe(source: string): VersionFacts {
  const attribute = (name: string) => {
    const [, value = ''] = new RegExp(`^[ \\t]+${name}\\s*=\\s*(\\([^()]*\\)|[^\\n]*)`, 'm').exec(source) ?? []
    return stringsIn(value)
  }
  const author = textOr(attribute('author')[0])
  return factsOf({
    // A long description is written as several strings in brackets.
    description: textOr(attribute('description').join('')),
    licence: textOr(attribute('license').join(' OR ')),
    keywords: attribute('topics'),
    authors: author === undefined ? [] : [author],
    links: linksOf({ homepage: attribute('homepage')[0], source: attribute('url')[0] }),
    dependencies: [...source.matchAll(REQUIRES)].flatMap(([, kind, value = '']) => dependenciesIn(kind, value)),
  })
}

/** Whether the recipe requires something that only running it would tell. */
export function computesRequirements(source: string): boolean {
  return COMPUTED.some((pattern) => pattern.test(source))
}

function dependenciesIn(kind: string | undefined, value: string): VersionDependency[] {
  return stringsIn(value).flatMap((text) => {
    const reference = parseReference(text.replace(/#.*/s, '').replace(/\/\[[^[]*\]/, '/0'))
    const [, range = ''] = /\/\[([^[]*)\]/.exec(text) ?? []
    if (!reference) return []
    const of = { requires: 'runtime', test_requires: 'development' } as const
    return [
      {
        name: reference.name,
        range: range === '' ? reference.version : range,
        kind: kind === 'requires' || kind === 'test_requires' ? of[kind] : 'build',
      },
    ]
  })
}

function stringsIn(value: string): string[] {
  return [...value.matchAll(STRING)].map(([, one, other]) => one ?? other ?? '')
}
