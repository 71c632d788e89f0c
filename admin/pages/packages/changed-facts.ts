/** The differences in what two versions of a package say about themselves, as tables. */
import type { z } from 'zod'
import type { versionShape } from '../../../protocol/rest/shapes/packages.js'
import { type Content, type Html, html } from '../../html.js'
import { row, table } from '../../table.js'
import { bytes } from '../../units.js'

type Version = z.output<typeof versionShape>
type Dependent = { facts: { dependencies: readonly { name: string; range: string; kind: string }[] } }

const FACTS: readonly (readonly [label: string, read: (version: Version) => string | null])[] = [
  ['Description', ({ facts }) => facts.description],
  ['Licence', ({ facts }) => facts.licence],
  ['Authors', ({ facts }) => facts.authors.join(', ')],
  ['Keywords', ({ facts }) => facts.keywords.join(', ')],
  ['Platforms', ({ facts }) => facts.platforms.join(', ')],
  ['Homepage', ({ facts }) => facts.links.homepage],
  ['Source', ({ facts }) => facts.links.source],
  ['Issues', ({ facts }) => facts.links.issues],
  ['Documentation', ({ facts }) => facts.links.documentation],
  ['Deprecated', ({ facts }) => facts.deprecated],
  ['Withdrawn', ({ facts }) => facts.withdrawn],
  ['Published by', ({ published_by }) => published_by],
  ['Size', ({ bytes: size }) => (size === null ? null : bytes(size))],
]

export function changedFacts(old: Version, recent: Version): Html {
  const rows = FACTS.flatMap(([label, read]) => {
    const [before, after] = [read(old) || '—', read(recent) || '—']
    return before === after ? [] : [row(label, before, after)]
  })
  return html`<section><h2>About</h2>${table(['Fact', 'Before', 'After'], rows, 'Nothing about the package changed.')}</section>`
}

export function changedDependencies(old: Dependent, recent: Dependent): Content {
  const [before, after] = [rangesOf(old), rangesOf(recent)]
  const names = [...new Set([...before.keys(), ...after.keys()])].sort()
  const rows = names.flatMap((name) => {
    const [one, other] = [before.get(name), after.get(name)]
    return one === other ? [] : [row(name, changeTag(one, other), one ?? '—', other ?? '—')]
  })
  if (names.length === 0) return undefined
  const empty = 'The dependencies are the same.'
  return html`<section><h2>Dependencies</h2>${table(['Package', 'Change', 'Before', 'After'], rows, empty)}</section>`
}

/** Layers in their order, first those that both images have. */
export function changedLayers(old: Version, recent: Version): Html {
  const [before, after] = [layersOf(old), layersOf(recent)]
  const all = new Map([...before, ...after])
  const rows = [...all].map(([digest, size]) =>
    row(
      html`<code class="sum">${digest}</code>`,
      before.has(digest) && after.has(digest) ? 'in both' : changeTag(before.get(digest), after.get(digest)),
      bytes(size),
    ),
  )
  return html`<section><h2>Layers</h2>${table(['Layer', 'Change', 'Size'], rows, 'The images have no layers.')}</section>`
}

function changeTag(before: unknown, after: unknown): Html {
  if (before === undefined) return html`<span class="tag good">added</span>`
  return after === undefined ? html`<span class="tag bad">removed</span>` : html`<span class="tag wait">changed</span>`
}

function rangesOf({ facts }: Dependent): Map<string, string> {
  const ranges = new Map<string, string>()
  for (const { name, range, kind } of facts.dependencies) {
    const known = ranges.get(name)
    const text = `${range || 'any'}${kind === 'runtime' ? '' : ` (${kind})`}`
    ranges.set(name, known === undefined ? text : `${known}, ${text}`)
  }
  return ranges
}

function layersOf({ facts }: Version): Map<string, number> {
  return new Map(facts.layers.map(({ digest, size }) => [digest, size]))
}
