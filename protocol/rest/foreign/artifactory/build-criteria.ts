/** What `jf rt search --build` and `download --build` ask by AQL: the files of a build, and the number of the latest one. */

import { RegistryError } from '../../../runtime/errors.js'
import { type ForeignCall, notOffered } from '../call.js'
import { type AqlCriterion, type AqlQuery, BUILD_NAME, BUILD_NUMBER } from './aql.js'
import { buildRecords, placedOutputs } from './builds.js'
import { comparisonsIn } from './criteria.js'

/** Each query for a build reads all its outputs. */
const MOST_BUILDS = 10

/** Replaces each pair of a build's name and number by the files of that build. */
export async function withBuildFiles(call: ForeignCall, criterion: AqlCriterion): Promise<AqlCriterion> {
  const count = comparisonsIn(criterion).filter(({ field }) => field === BUILD_NAME || field === BUILD_NUMBER).length
  if (count > 2 * MOST_BUILDS) throw new RegistryError('invalid', `A query names at most ${MOST_BUILDS} builds`)
  return count === 0 ? criterion : replaced(call, criterion)
}

async function replaced(call: ForeignCall, criterion: AqlCriterion): Promise<AqlCriterion> {
  if ('field' in criterion && (criterion.field === BUILD_NAME || criterion.field === BUILD_NUMBER))
    throw notOffered('this search for builds', 'Name one build by its exact name and number, as in --build NAME/NUMBER')
  if (!('of' in criterion)) return criterion
  const exact = (field: string) =>
    criterion.of.find((part) => 'field' in part && part.field === field && !part.isPattern && !part.isNegated)
  const [name, number] = criterion.join === '$and' ? [exact(BUILD_NAME), exact(BUILD_NUMBER)] : []
  const isPair = name && number && 'value' in name && 'value' in number
  const of = isPair ? [await filesOf(call, name.value, number.value)] : []
  for (const part of criterion.of)
    if (!isPair || (part !== name && part !== number)) of.push(await replaced(call, part))
  return { join: criterion.join, of }
}

async function filesOf(call: ForeignCall, name: string, number: string): Promise<AqlCriterion> {
  const holders = ((await placedOutputs(call, { name, number })) ?? []).flatMap((output) => output.holders)
  // jf keeps one result for each SHA-1, so it would drop files without a word.
  const unknown = holders.find(({ file }) => file.hashes.sha1 === undefined)
  if (unknown)
    throw notOffered(
      `searches for a build with files whose SHA-1 is not recorded, such as ${unknown.file.path}`,
      'Find the files with --props "build.name=NAME;build.number=NUMBER", or list them with "cairn build show"',
    )
  const byPath = Map.groupBy(holders, ({ file }) => file.path)
  return {
    digests: new Map([...byPath].map(([path, all]) => [path, all.map(({ file }) => file.digest)])),
    holders: new Set(holders.map(({ key }) => key)),
  }
}

/**
 * Artifactory keeps a file NAME/NUMBER-TIME.json for each build in a repository of its own, and `jf` asks for the newest one. Returns that
 * item if there is one; undefined: the query asks something else.
 */
export async function latestBuildItems(call: ForeignCall, query: AqlQuery): Promise<object[] | undefined> {
  const { criterion, sortBy, isDescending, limit } = query
  const value = (name: string) => comparisonsIn(criterion).find(({ field }) => field === name)?.value
  const [repo, path] = [value('repo'), value('path')]
  const asksNewest = String(sortBy) === 'created' && isDescending && limit === 1
  if (!asksNewest || path === undefined || !repo?.endsWith('-build-info') || call.parts.metadata.repository(repo))
    return undefined
  const name = path.replace(/%(?:2[025AF]|3[ABF]|[57]C)/g, (code) => (code === '%22' ? "'" : decodeURIComponent(code)))
  const latest = (await buildRecords(call, name)).find(({ number }) => number !== null)
  if (!latest) return []
  const { number, started_at: created } = latest
  return [{ repo, path, name: `${number}-${Date.parse(created)}.json`, type: 'file', created }]
}
