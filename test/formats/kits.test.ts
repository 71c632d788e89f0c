/** Every built-in format has a kit, with all the parts that the format's members call for. A failure says what to add. */

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { formats, isBuiltIn } from '../../formats/index.js'
import type { Format } from '../../protocol/format/format.js'
import { readersFor } from '../../protocol/format/lock-file.js'
import { requestsFor } from '../access/routes.js'
import type { FormatKit } from './kit.js'
import { kitOf, kits } from './kits.js'

const BUILT_IN = formats.filter(({ name }) => isBuiltIn(name))

describe('the kits of the formats', () => {
  it('each kit belongs to one built-in format', () =>
    assert.deepEqual(
      kits
        .filter(({ format }) => !isBuiltIn(format) || kits.filter((kit) => kit.format === format).length > 1)
        .map(({ format }) => format),
      [],
    ))

  for (const format of BUILT_IN)
    it(`${format.name} has a kit with every part that it needs`, () => {
      const gaps = gapsIn(kitOf(format.name), format)
      assert.ok(gaps.length === 0, [`The kit in test/formats/${format.name}/ is incomplete:`, ...gaps].join('\n- '))
      // This throws if a route lacks a parameter.
      requestsFor(format)
    })

  it('each format that can mirror is compared with an upstream', () => {
    const hasComparison = (name: string) =>
      existsSync(join(packageRoot(), 'test', 'formats', name, 'comparison.test.ts'))
    const lacking = BUILT_IN.filter(({ name, upstream }) => upstream && !hasComparison(name)).map(({ name }) => name)
    assert.deepEqual(lacking, [], `Write test/formats/${lacking[0]}/comparison.test.ts: see test/README.md`)
  })

  it('a format without a kit is told which file to write', () =>
    assert.throws(() => kitOf('moss'), /Write test\/formats\/moss\/kit\.ts, .* list it in test\/formats\/kits\.ts/))

  it('each part that a kit lacks is named', () => {
    const alpine = BUILT_IN.find(({ name }) => name === 'alpine') ?? assert.fail()
    const { format, script, sample, routes, publishing, imports, client } = kitOf('alpine')
    const { bareFiles: _, ...withoutBareFiles } = publishing
    const { publish, list, listed } = publishing.crowd
    const bare: FormatKit = {
      format,
      script,
      sample,
      imports,
      client,
      routes: { parameters: routes.parameters, traits: { 'GET /gone': {} } },
      publishing: { ...withoutBareFiles, crowd: { publish, list, listed } },
    }
    assert.deepEqual(
      gapsIn(bare, alpine).map((gap) => /`([^`]+)`/.exec(gap)?.[1]),
      [
        ...['badInputs', 'publishing.bareFiles', 'publishing.crowd', 'advisoryRanges', 'readers'],
        ...['upstream', 'upstream.probe', 'upstream.mergedIndex', 'lockFiles', 'lockFiles', 'open', 'routes.traits'],
      ],
    )
  })
})

function gapsIn(kit: FormatKit, format: Format): string[] {
  const { upstream, lock } = format
  const { crowd, bareFiles } = kit.publishing
  const targets = kit.readers?.().map(({ member }) => member) ?? []
  const lockFiles = kit.lockFiles?.()
  const checks: [isNeeded: unknown, isThere: unknown, sentence: string][] = [
    [true, kit.script.format === format.name, `Set \`script.format\` to ${format.name}.`],
    [!format.isPlain, kit.badInputs?.rows().length, 'Add `badInputs`, with uploads that the format must refuse.'],
    [format.bareFiles, bareFiles, 'Add `publishing.bareFiles`, with a file that is published without the client.'],
    [
      format.indexSets,
      crowd.isBuilt && crowd.remove,
      'Add isBuilt and remove to `publishing.crowd`, since the format has index sets.',
    ],
    [
      format.advisories,
      kit.advisoryRanges?.length,
      'Add `advisoryRanges`, with a range as OSV writes it for the ecosystem.',
    ],
    [
      format.installed,
      targets.includes('installed'),
      'Add an installedFile(…) to `readers`, with a file that names installed packages.',
    ],
    [
      upstream?.listing && !upstream.indexSets && !upstream.listing.sections,
      targets.includes('upstream.listing'),
      "Add a listing(…) to `readers`, with an upstream's list of a package's versions.",
    ],
    [
      upstream,
      kit.script.upstream !== undefined,
      "Set `script.upstream`, usually to '', so that the script runs in remote repositories.",
    ],
    [upstream, kit.upstream, 'Add `upstream`, since the format has remote repositories.'],
    [upstream?.probe, kit.upstream?.probe, 'Add `upstream.probe`, with a document that a real upstream has.'],
    [
      upstream?.indexSets,
      kit.upstream?.mergedIndex,
      "Add `upstream.mergedIndex`, since the format merges its upstreams' indexes.",
    ],
    [lock, lockFiles?.refused.length, 'Add a text that is no valid lock file to refused in `lockFiles`.'],
  ]
  const unsampled = lock?.files.filter(
    (file) => !lockFiles?.samples.some(({ name }) => readersFor(lock, name)[0] === file),
  )
  return [
    ...checks.flatMap(([isNeeded, isThere, sentence]) => (isNeeded && !isThere ? [sentence] : [])),
    ...(unsampled ?? []).map(({ name }) => `Add a sample whose name matches ${name} to \`lockFiles\`.`),
    ...routeGapsIn(kit, format),
  ]
}

function routeGapsIn(
  { routes: { traits = {} } }: FormatKit,
  { routes, rootRoutes = [], logins = [] }: Format,
): string[] {
  const nameOf = ({ method, pattern }: { method: string; pattern: string }) => `${method} ${pattern}`
  const open = [...routes.filter(({ checksAccess }) => checksAccess), ...rootRoutes, ...logins].map(nameOf)
  const all = [...routes, ...rootRoutes, ...logins].map(nameOf)
  return [
    ...open
      .filter((route) => !traits[route]?.open)
      .map((route) => `Add \`open\` to the traits of '${route}', with the reason why the gate is not asked first.`),
    ...Object.keys(traits)
      .filter((route) => !all.includes(route))
      .map((route) => `Remove '${route}' from \`routes.traits\`, since the format has no such route.`),
  ]
}
