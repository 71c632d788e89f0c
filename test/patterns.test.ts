/**
 * No regular expression takes more than linear time, since one request could stall a process with it. The expressions are analysed and not
 * run (support/backtracking.ts). The usual causes, and their cures:
 *
 *     /\s+$/         is tried from every space of a run         /(?<!\s)\s+$/
 *     /#.*$/         fails at a line break, for every #         /#.*$/s
 *     /<[^>]*>/      reads to the end for every <               /<[^<>]*>/
 *     /^\s*,?\s*$/   shares a run of spaces in every way        /^\s*(?:,\s*)?$/
 *
 * Where the text has a natural limit, a bounded repetition such as {0,255} will do.
 */
import assert from 'node:assert/strict'
import { describe, it, mock } from 'node:test'
import { packageRoot } from '../deploy/root.js'
import { formats } from '../formats/index.js'
import { compileRoutes } from '../protocol/http/route.js'
import { slowText } from './support/backtracking.js'
import { patternsIn, sourcePatterns } from './support/source-patterns.js'

/** Expressions that may be slow, because they meet no long text from outside. */
const ALLOWED: readonly [beginning: string, reason: string][] = [
  [String.raw`[^/]+\.(?:whl|tar\.gz|zip)`, 'It is a parameter of routes, which anchor it'],
  ['@[^/]+\\/[^/]+|[^/@-]', 'It is a parameter of routes, which anchor it'],
  [String.raw`^ +|[ \0]+$`, 'A number in a tar header has at most 12 bytes'],
  [String.raw`\*|\?|\[(?:!`, 'A pattern of Conan is refused beyond 500 characters'],
  [String.raw`[\w+-]+(?:\.[\w+-]+)*@[a-z\d-]+`, 'The name of a supplier is cut to 400 characters'],
  [String.raw`<[^>]*>|\([^)]*\)|["()]`, 'The name of a supplier is cut to 400 characters'],
  [String.raw`\B(?<!\.\d*)(?=(?:\d{3})+`, 'The text is a number'],
  ['could not (create|bind)', 'The text is the output of the embedded Postgres at its start'],
  ['cairn_(?:join_', 'Only `cairn doctor` runs it, in a process that serves nobody'],
  [String.raw`\b([a-z][a-z0-9+]*:\/\/)(?:`, 'Only `cairn doctor` runs it, in a process that serves nobody'],
]

function complaints(where: string, { source, flags }: { source: string; flags: string }): string[] {
  const slow = slowText(source, flags)
  if (!slow) return []
  return [
    `${where}: /${source}/${flags} is slow on ${JSON.stringify(slow.prefix)} and many ${JSON.stringify(slow.pump)}`,
  ]
}

describe('regular expressions', () => {
  it('every regular expression in the source takes linear time, or has a reason not to', () => {
    const patterns = sourcePatterns(packageRoot())
    assert.ok(patterns.length > 1000)
    const others = patterns.filter(({ source }) => !ALLOWED.some(([beginning]) => source.startsWith(beginning)))
    assert.deepEqual(
      others.flatMap((one) => complaints(`${one.file}:${one.line}`, one)),
      [],
    )
    const unused = ALLOWED.filter(([beginning]) => !patterns.some(({ source }) => source.startsWith(beginning)))
    assert.deepEqual(unused, [])
  })

  it('the expressions that are made from the routes of formats take linear time', () => {
    const made = mock.method(globalThis, 'RegExp')
    for (const { routes } of formats) compileRoutes(routes)
    made.mock.restore()
    assert.ok(made.mock.callCount() > 100)
    assert.deepEqual(
      made.mock.calls.flatMap(({ result }) => complaints('A route', result ?? assert.fail())),
      [],
    )
  })

  it('the analysis tells slow expressions from their cures', () => {
    const pairs: [slow: RegExp, quick: RegExp][] = [
      [/\s+$/, /(?<!\s)\s+$/],
      [/#.*$/, /#.*$/s],
      [/<[^>]*>/, /<[^<>]*>/],
      [/^\s*,?\s*$/, /^\s*(?:,\s*)?$/],
      [/a*b/, /a*b/y],
      [/<!--[\s\S]*?-->/, /<!--[\s\S]*?(?:-->|$)/],
      [/^\s*x/m, /^ *x/m],
      [/^(?:\w+-?)+$/, /^\w+(?:-\w+)*-?$/],
      [/^(?:a|[a-z])*$/, /^[a-z]*$/],
      [/:(?=[^/]*$)/, /:(?=[^/:]*$)/],
      [/\w+=/, /\b\w+=/],
      [/^.+-.+\./, /^.{1,200}-.+\./],
    ]
    for (const [slow, quick] of pairs) {
      assert.ok(slowText(slow.source, slow.flags), `${slow} is slow`)
      assert.equal(slowText(quick.source, quick.flags), undefined, `${quick} is quick`)
    }
  })

  it('expressions are found in literals and in templates with constants', () => {
    const found = patternsIn(
      'a.ts',
      `const A = /a+/i; const B = 'b*'; new RegExp(\`^\${A.source}\${B}\`, 'm'); 1 / 2 / 3`,
    )
    assert.deepEqual(
      found.map(({ source, flags }) => `/${source}/${flags}`),
      ['/a+/i', '/^a+b*/m'],
    )
  })
})
