/**
 * Random grants with exceptions, and random scopes of a token. The gate's answers about one path and about many are compared with the
 * model, and so are those of the previous release's own rules, which read the same records.
 */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import type { GrantRecord, TokenRecord } from '../../protocol/contract/records/people.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import { anyHasPath } from '../../protocol/registry/access/path-set.js'
import * as current from '../../protocol/registry/access/rule.js'
import { extractRelease, skipWithoutRelease } from '../support/earlier-release.js'
import { user } from '../support/memory-fleet.js'
import { Random } from '../support/random.js'
import { grantOf } from './askers.js'
import { type Asker, may, type Sentence } from './model.js'

const PREFIXES = ['', 'a', 'a/', 'a/b', 'a/b/', 'a/c/', 'ab/', 'b/', 'b/a/']
const PATHS = PREFIXES.map((prefix) => `${prefix}x`)
const PLACE = { key: 'mine', public: false }
const ROUNDS = 5000

interface RandomRights {
  ruleBy: (rules: typeof current) => current.AccessRule
  isMeant: (path?: string) => boolean
  /** The paths that an allow would cover without its exceptions. */
  isExcepted: (path: string) => boolean
  said: string
}

function* randomRights(): Generator<RandomRights> {
  const random = new Random(1)
  const some = <T>(most: number, make: () => T) => Array.from({ length: random.below(most + 1) }, make)
  for (let round = 0; round < ROUNDS; round++) {
    const sentences = some(4, (): Sentence => {
      const below = random.pick(['', ...PREFIXES])
      const inside = PREFIXES.filter((one) => one !== below && one.startsWith(below))
      const except = inside.length > 0 ? some(2, () => random.pick(inside)) : []
      const who = random.pick(['ann', '@devs', 'anonymous'])
      return { who, does: ['read'], where: 'mine', below, except, ...(random.below(4) === 0 && { not: true }) }
    })
    const scopes = random.below(2) === 0 ? [''] : [random.pick(PREFIXES), random.pick(PREFIXES)]
    const asker: Asker = {
      name: 'ann',
      is: 'user',
      as: ['anonymous', 'ann', '@devs'],
      scopes: scopes.map((below) => ({ does: ['read'], where: 'mine', below })),
    }
    const token = { id: 'token', scopes: scopes.map((below) => `read:mine/${below}`) } as TokenRecord
    const principal: Principal = { name: 'ann', user: { ...user('ann'), groups: ['devs'] }, token }
    const steps = sentences.flatMap((sentence, index) => grantOf(sentence, index, new Map()))
    const grants = steps.map((step) => Object(step).record as GrantRecord)
    const metadata: current.RuleContext['metadata'] = {
      access: () => undefined,
      grantsTo: ({ kind, name }) => grants.filter(({ subject }) => subject.kind === kind && subject.name === name),
    }
    const mayBy = (said: Sentence[], path?: string) =>
      may({ sentences: said, paths: PATHS }, asker, 'read', PLACE, path)
    const unexcepted = sentences.map((one) => (one.not ? one : { ...one, except: [] }))
    yield {
      ruleBy: (rules) => rules.ruleFor(principal, 'read', PLACE, { metadata, anonymousReads: true }),
      isMeant: (path) => mayBy(sentences, path),
      isExcepted: (path) => mayBy(unexcepted, path) && !mayBy(sentences, path),
      said: JSON.stringify({ sentences, scopes }),
    }
  }
}

describe('random grants with exceptions', () => {
  it('grants with exceptions allow the paths that the model allows', () => {
    for (const { ruleBy, isMeant, said } of randomRights()) {
      const rule = ruleBy(current)
      assert.deepEqual(
        PATHS.filter((path) => current.applyRule(rule, path).allowed),
        PATHS.filter((path) => isMeant(path)),
        said,
      )
    }
  })

  it('no answer about a folder or a whole repository contradicts the model on a path in it', () => {
    for (const { ruleBy, isMeant, said } of randomRights()) {
      const rule = ruleBy(current)
      const isWhole = current.applyRule(rule, undefined).allowed
      assert.ok(isWhole ? PATHS.every(isMeant) : !isMeant(), said)
      for (const prefix of PREFIXES) {
        const answer = current.isAllowedBelow(rule, prefix)
        const inside = PATHS.filter((path) => path.startsWith(prefix))
        assert.ok(answer === undefined || inside.every((path) => isMeant(path) === answer), `${prefix}: ${said}`)
      }
      const searched = current.allowedPrefixes(rule)
      assert.ok(
        PATHS.filter((path) => isMeant(path)).every((path) => searched.some((prefix) => path.startsWith(prefix))),
        said,
      )
    }
  })

  it('the files that a package withholds include every excepted path, and no allowed one', () => {
    for (const { ruleBy, isMeant, isExcepted, said } of randomRights()) {
      const rule = ruleBy(current)
      if (rule.decision) continue
      for (const path of PATHS)
        assert.ok(anyHasPath(rule.withheld, path) ? !isMeant(path) : !isExcepted(path), `${path}: ${said}`)
    }
  })

  it('the previous release allows no path that exceptions leave out', { skip: skipWithoutRelease }, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'cairn-release-'))
    t.after(() => rm(folder, { recursive: true }))
    await extractRelease(folder, ['protocol'])
    const outfile = join(folder, 'rule.mjs')
    const entryPoints = [join(folder, 'protocol/access/rule.ts')]
    await build({ entryPoints, outfile, bundle: true, format: 'esm', platform: 'node' })
    const earlier: typeof current = await import(pathToFileURL(outfile).href)
    let allowed = 0
    for (const { ruleBy, isMeant, said } of randomRights()) {
      const rule = ruleBy(earlier)
      const paths = [...PATHS, undefined].filter((path) => earlier.applyRule(rule, path).allowed)
      assert.ok(paths.every(isMeant), said)
      allowed += paths.length
    }
    assert.ok(allowed > ROUNDS, 'it applies the grants without exceptions')
  })
})

describe('many grants with many exceptions', () => {
  /** Each grant leaves out `secret/` and folders of its own, which the others cover. */
  function ruleOf(grants: number, exceptions: number, below: (grant: number) => string): current.AccessRule {
    const records = Array.from({ length: grants }, (_, grant) => {
      const own = Array.from({ length: exceptions - 1 }, (_, index) => `${below(grant)}*g${grant}-${index}/`)
      const except = [...own, `${below(grant)}secret/`]
      const sentence: Sentence = { who: 'ann', does: ['read'], where: 'mine', below: below(grant), except }
      return grantOf(sentence, grant, new Map()).map((step) => Object(step).record as GrantRecord)
    }).flat()
    const metadata: current.RuleContext['metadata'] = {
      access: () => undefined,
      grantsTo: ({ name }) => (name === 'ann' ? records : []),
    }
    const principal: Principal = { name: 'ann', user: user('ann'), token: undefined }
    return current.ruleFor(principal, 'read', PLACE, { metadata, anonymousReads: true })
  }

  it('the withheld paths of hundreds of grants with 200 exceptions are exact, and grow no faster than the grants', () => {
    for (const [grants, exceptions] of [
      [20, 20],
      [300, 200],
    ] as const)
      for (const below of [() => '', (grant: number) => `team-${grant}/`]) {
        const rule = ruleOf(grants, exceptions, below)
        assert.ok(rule.decision === undefined)
        assert.ok(JSON.stringify(rule.withheld).length < 3 * JSON.stringify(rule.granted).length)
        for (const name of ['secret/x', 'g7-7/x', 'open/x']) {
          const isLeftOut = name === 'secret/x' || (name === 'g7-7/x' && below(7) !== '')
          assert.equal(anyHasPath(rule.withheld, below(7) + name), isLeftOut, name)
          assert.equal(current.applyRule(rule, below(7) + name).allowed, !isLeftOut, name)
        }
      }
  })
})
