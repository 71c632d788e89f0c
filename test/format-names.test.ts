/** Shared code knows no format: it neither imports a format's files nor spells its name, except for the reasons listed here. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { parseSync } from 'oxc-parser'
import { packageRoot } from '../deploy/root.js'
import { formats } from '../formats/index.js'

const SHARED = ['protocol', 'primary', 'node', 'admin', 'deploy']

/** The start of a path, and the formats that its files may name. A new format has no reason to be added. */
const EXCEPTIONS: Record<string, string[]> = {
  // The word means something else: a file extension, a language, an operating system, or an ecosystem of OSV.
  'protocol/http/mime.ts': ['conda', 'rpm'],
  'admin/highlight.ts': ['go'],
  'primary/protection/inventory/system.ts': ['alpine', 'debian'],
  'protocol/registry/advisories/recipes.ts': ['npm'],
  // Another product has these addresses, fields or settings for one format only.
  'protocol/registry/serving/url-forms.ts': ['helm', 'nuget'],
  'protocol/rest/foreign/nexus/': ['maven', 'npm', 'nuget', 'oci', 'rpm'],
  // Every product serves images by a protocol of their own, and Verdaccio has only npm. Files of no format become generic ones, as do
  // Java repositories without Maven's layout and settings.
  'primary/import/sources/': ['generic', 'maven', 'npm', 'oci'],
  // The feature is about one format: mirrors of image registries, or files that have no versions.
  'admin/pages/repositories/addresses.ts': ['oci'],
  'deploy/commands/repo-mirror.ts': ['oci'],
  'deploy/commands/build.ts': ['generic'],
  // The word names the build tool, which reaches its cache through a command of Cairn.
  'deploy/commands/cache-go.ts': ['go'],
  'deploy/connect/check/cache.ts': ['go'],
  // Cairn itself is installed with npm.
  'deploy/small-client/update.ts': ['npm'],
  // It is an example.
  'primary/integrations/plugins/samples.ts': ['npm'],
  // It interprets what an earlier release has stored.
  'protocol/registry/advisories/archives.ts': ['debian', 'rpm'],
}

const root = packageRoot()
const names = new Set(formats.map(({ name }) => name))
const mentions = SHARED.flatMap((folder) =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .map((path) => `${folder}/${path}`)
    .flatMap((path) => formatsIn(readFileSync(join(root, path), 'utf8')).map((name) => ({ path, name }))),
)

it('shared code names no format', () => {
  const isExcepted = ({ path, name }: { path: string; name: string }) =>
    Object.entries(EXCEPTIONS).some(([start, allowed]) => path.startsWith(start) && allowed.includes(name))
  assert.deepEqual(
    mentions.filter((one) => !isExcepted(one)).map(({ path, name }) => `${path}: ${name}`),
    [],
    'Let the format say it: add an optional member to Format or to one of its parts',
  )
})

it('every exception for naming a format in shared code is still needed', () => {
  const unused = Object.entries(EXCEPTIONS).flatMap(([start, allowed]) =>
    allowed
      .filter((name) => !mentions.some((one) => one.path.startsWith(start) && one.name === name))
      .map((name) => `${start}: ${name}`),
  )
  assert.deepEqual(unused, [])
})

it("a format's name is found in texts, keys and imports, but not in comments or sentences", () => {
  const source = `import '../formats/conda/name.js' // 'helm'
    const table = { cargo: ['rpm', 'as npm does'] }`
  assert.deepEqual(formatsIn(source), ['conda', 'cargo', 'rpm'])
})

function formatsIn(source: string): string[] {
  const found = new Set<string>()
  // The tree is walked by the replacer, which sees every node once.
  JSON.stringify(parseSync('source.ts', source).program, (_, node) => {
    if (node?.type === 'Literal' && typeof node.value === 'string')
      found.add(/\/formats\/([a-z]+)[/.]/.exec(node.value)?.[1] ?? node.value)
    if (node?.type === 'Property') found.add(node.key.name)
    return typeof node === 'bigint' ? undefined : node
  })
  return [...found].filter((word) => names.has(word))
}
