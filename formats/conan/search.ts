/**
 * GET /conans/search?q=&ignorecase=: the references that match a pattern. The client resolves a version range with `zlib/*`, so a search
 * within one name is answered from the name's versions: rules apply to them, and they are known while the upstream is away. Only searches
 * across names are passed to upstreams.
 */

import { membersOf } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { ignoreRefusal } from '../../protocol/registry/catalogue/view.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { withoutNestedPrefixes } from '../../protocol/runtime/prefixes.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { namesIn } from '../search/names.js'
import { packagesWithin } from '../search/packages.js'
import { literalStart, matcherFor, widened } from './pattern.js'
import { folderOf, parseRecipe, type Reference, textOf } from './reference.js'
import { namesLike, othersIn, parseResults } from './upstream.js'
import { compareVersions } from './version-order.js'

const MAX_PATTERN = 500
const MAX_SCANNED = 50_000
const PAGE = 500

/** Whether a search is for several names. */
export function isAcrossNames(request: Pick<HttpRequest, 'query'>): boolean {
  return nameIn(patternOf(request)) === undefined
}

export async function searchRecipes(call: RouteCall<unknown>): Promise<Reply> {
  const pattern = patternOf(call.request)
  if (pattern.length > MAX_PATTERN)
    throw new RegistryError('invalid', `A pattern has at most ${MAX_PATTERN} characters`)
  const ignoresCase = new URLSearchParams(call.request.query).get('ignorecase')?.toLowerCase() !== 'false'
  const name = nameIn(pattern)
  const start = name ?? literalStart(pattern)
  // Names are in lowercase, unless their authors insist on something else.
  const recipes = await recipesHere(call, start !== start.toLowerCase() ? '' : start)
  const references =
    name === undefined ? await versionsOf(call, recipes) : await versionsWithin(call, name, ownerIn(pattern), recipes)
  const others = name === undefined ? await searchUpstreams(call, pattern, recipes) : []
  const matches = matcherFor(pattern, ignoresCase)
  const found: Reference[] = []
  for (const one of [...references, ...others]) {
    if (pace.isDue) await pace.rest()
    if (matches(one) && call.may('read', folderOf(one))) found.push(one)
  }
  return json({ results: found.sort(inOrder).map(textOf) }, 200, { 'cache-control': 'no-store' })
}

function patternOf({ query }: Pick<HttpRequest, 'query'>): string {
  return new URLSearchParams(query).get('q') || '*'
}

/** The one name that a pattern such as `zlib/*` is about. */
function nameIn(pattern: string): string | undefined {
  return /^[^*?[/@]+(?=[/@]|$)/.exec(pattern)?.[0]
}

/** The packages whose versions are references, by the beginning of their names. */
async function recipesHere(call: RouteCall<unknown>, start: string): Promise<string[]> {
  // A right may begin below a name, with a version.
  const allowed = withoutNestedPrefixes(call.allowedPrefixes().map((prefix) => prefix.split('/', 1)[0] ?? ''))
  const prefixes = allowed.flatMap((one) => (one.startsWith(start) ? one : start.startsWith(one) ? start : []))
  const found: string[] = []
  let scanned = 0
  for await (const page of packagesWithin(call.repository, prefixes, { atOnce: PAGE })) {
    call.request.signal.throwIfAborted()
    for (const { name, versions } of page) if (versions > 0 && parseRecipe(name)) found.push(name)
    scanned += page.length
    if (scanned >= MAX_SCANNED) break
  }
  return found
}

/** The end of a pattern such as `zlib/*@corp/stable`. */
function ownerIn(pattern: string): string | undefined {
  const [, user, channel = '_'] = /@([^*?[/@]+)(?:\/([^*?[/@]+))?$/.exec(pattern) ?? []
  return user && `${user}/${channel}`
}

/** Throws the reason if rules forbid all versions. */
async function versionsWithin(
  call: RouteCall<unknown>,
  name: string,
  owner: string | undefined,
  recipes: string[],
): Promise<Reference[]> {
  const asked = owner === undefined ? name : `${name}/${owner}`
  const isOther = (recipe: string) => recipe !== asked && lowerNameOf(recipe) === name.toLowerCase()
  const others = recipes.filter(isOther)
  const isAsked = recipes.includes(asked) || !(await isOnlyLocal(call, name, others))
  const found = [...(isAsked ? await referencesTo(call, asked) : []), ...(await versionsOf(call, others))]
  const offered = isAsked && owner === undefined ? await offeredAlike(call, name).catch(ignoreFailure) : []
  for (const recipe of new Set(offered))
    if (isOther(recipe) && !others.includes(recipe))
      found.push(...(await referencesTo(call, recipe).catch(ignoreFailure)))
  return found
}

/** The upstreams' packages that may have the name with a user, or in another case. Without a version of the name itself, there is no listing to tell. */
async function offeredAlike({ repository }: RouteCall<unknown>, name: string): Promise<string[]> {
  const known = await repository.package(name)
  if (known) return othersIn(known.meta)
  const found: string[] = []
  for (const member of membersOf(repository))
    if (member.record.type === 'remote')
      for await (const { version } of member.versions(namesLike(name.toLowerCase()))) found.push(version)
  return found
}

/** The client resolves a range with the same search, and has no use for the references of other users then. */
function ignoreFailure(error: unknown): never[] {
  if (!(error instanceof RegistryError)) throw error
  return []
}

/**
 * Whether local members have the name, with a user or in another case, and no upstream has it. A local `zlib/*@corp/stable` must not hide
 * the public `zlib`, and a private name must not be told. So the upstreams are asked for all names with the same first character.
 */
async function isOnlyLocal({ repository }: RouteCall<unknown>, name: string, recipes: string[]): Promise<boolean> {
  const members = repository.virtual?.members ?? []
  const locals = members.filter(({ record }) => record.type === 'local')
  const own = await Promise.all(locals.flatMap((member) => recipes.map((recipe) => member.package(recipe))))
  if (!own.some((found) => found !== undefined)) return false
  for (const remote of members.filter((member) => !locals.includes(member))) {
    const isListed = await remote.held().package(name).catch(ignoreRefusal)
    if (isListed || (await remote.version(namesLike(name), name))) return false
  }
  return true
}

async function versionsOf(call: RouteCall<unknown>, recipes: string[]): Promise<Reference[]> {
  const found: Reference[] = []
  for (const recipe of recipes) {
    try {
      found.push(...(await referencesTo(call, recipe)))
    } catch (error) {
      if (!(error instanceof RegistryError && error.kind === 'forbidden')) throw error
    }
  }
  return found
}

async function referencesTo({ repository }: RouteCall<unknown>, recipe: string): Promise<Reference[]> {
  const found: Reference[] = []
  const referenceTo = parseRecipe(recipe)
  if (referenceTo) for await (const { version } of repository.versions(recipe)) found.push(referenceTo(version))
  return found
}

/** What upstreams find under other names than those that are known here. */
async function searchUpstreams(call: RouteCall<unknown>, pattern: string, recipes: string[]): Promise<Reference[]> {
  const query = new URLSearchParams({ q: widened(pattern) })
  const known = new Set(recipes.map((recipe) => recipe.split('/', 1)[0]))
  const words = new Set([literalStart(pattern), ...namesIn(widened(pattern))])
  const names = [...new Set([...words, ...recipes.filter((recipe) => words.has(lowerNameOf(recipe)))])]
  try {
    const answers = await call.consult(names, async (ask, told, mayRead) => {
      if (told.length < names.length) return []
      const { body } = await ask({ path: `v2/conans/search?${query}` })
      return parseResults(body).filter((one) => mayRead(textOf(one)))
    })
    const found = new Map(answers.flat().map((one) => [textOf(one), one]))
    return [...found.values()].filter(({ name }) => !known.has(name))
  } catch (error) {
    if (recipes.length > 0 && error instanceof RegistryError) return []
    throw error
  }
}

function lowerNameOf(recipe: string): string {
  return recipe.split('/', 1)[0]?.toLowerCase() ?? ''
}

function inOrder(a: Reference, b: Reference): number {
  if (a.name !== b.name) return a.name < b.name ? -1 : 1
  return (compareVersions(a.version, b.version) ?? 0) || (textOf(a) < textOf(b) ? -1 : 1)
}
