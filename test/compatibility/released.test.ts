/**
 * Compares everything that programs rely on with the last release, which released.yaml describes. Additions pass, and need no new record.
 * deploy/README.md says when and how a release is recorded.
 */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { before, describe, it } from 'node:test'
import { Document, isCollection, parse, visit } from 'yaml'
import { packageRoot } from '../../deploy/root.js'
import { programVersion } from '../../deploy/version.js'
import { testFleet } from '../support/fleet.js'
import { commandShapes, lostColumns, settingShapes, type TableColumns, tableColumns } from './commands.js'
import { formatTypes } from './format-types.js'
import { type OpenApiDocument, restShapes } from './rest-shapes.js'
import { breaksOf, type Direction, type Shape, type ShapeMembers } from './shape.js'

type ReleaseRecord = { release: string; columns: TableColumns } & Record<
  'settings' | 'commands' | 'routes' | 'schemas' | 'exportedValues' | 'exportedTypes' | 'types',
  ShapeMembers
>

const FILE = join(packageRoot(), 'test/compatibility/released.yaml')
const NO_NAMES = { before: {}, now: {} }
/** Modules pass what Cairn made on to functions of `cairn/format`, and Cairn hands the routes of a module back to it. */
const MAKERS: Record<string, Direction> = {
  RouteCall: 'given',
  RootCall: 'given',
  HttpRequest: 'given',
  Principal: 'given',
  Repository: 'given',
  RepositoryRecord: 'given',
  PublishTarget: 'given',
  Arrival: 'given',
  FormatRoute: 'taken',
  RootRoute: 'taken',
}

async function currentRelease(): Promise<ReleaseRecord> {
  const fleet = await testFleet()
  const document = await fleet.api('GET', '/api/v1/openapi.json').finally(() => fleet.close())
  const { routes, named: schemas } = restShapes(document as OpenApiDocument)
  const { values, types, named } = formatTypes(packageRoot())
  return {
    release: programVersion(),
    settings: settingShapes(),
    commands: commandShapes(),
    columns: tableColumns(packageRoot()),
    routes,
    schemas,
    exportedValues: values,
    exportedTypes: types,
    types: named,
  }
}

/** One line for each setting, command, route and type. */
function textOf(record: ReleaseRecord): string {
  const document = new Document(record, { aliasDuplicateObjects: false })
  document.commentBefore = ' Written by released.test.ts. shape.ts explains the notation.'
  visit(document, (_key, node, path) => {
    if (isCollection(node) && path.length > 3 && !path.includes(document.get('columns', true) as Document))
      node.flow = true
  })
  return document.toString({ lineWidth: 0, flowCollectionPadding: false })
}

function breaksSince(old: ReleaseRecord, now: ReleaseRecord): string[] {
  const types = { before: old.types, now: now.types, makers: MAKERS }
  return [
    ...breaksOf(old.settings, now.settings, 'given', NO_NAMES, 'settings'),
    ...breaksOf(old.commands, now.commands, 'taken', NO_NAMES, 'cairn'),
    ...lostColumns(old.columns, now.columns),
    ...breaksOf(old.routes, now.routes, 'given', { before: old.schemas, now: now.schemas }, 'REST'),
    ...breaksOf(old.exportedValues, now.exportedValues, 'given', types, 'cairn/format'),
    ...breaksOf(old.exportedTypes, now.exportedTypes, 'either', types, 'cairn/format'),
    // A module hands over a format, and everything else reaches it through the functions of that format.
    ...breaksOf(old.exportedTypes.Format ?? [], now.exportedTypes.Format ?? [], 'taken', types, 'Format'),
  ]
}

describe('compatibility with the last release', () => {
  let now: ReleaseRecord
  before(async () => {
    now = await currentRelease()
  })

  it('cairn/format, REST, commands, columns and settings have lost nothing', () => {
    const recorded = parse(readFileSync(FILE, 'utf8')) as ReleaseRecord
    assert.deepEqual([...new Set(breaksSince(recorded, now))], [])
    if (process.env.CAIRN_RECORD_RELEASE === 'yes') writeFileSync(FILE, textOf(now))
  })

  it('the lock file, the chart and the manual have the number of package.json', () => {
    const read = (path: string) => readFileSync(join(packageRoot(), path), 'utf8')
    const lock = JSON.parse(read('package-lock.json'))
    const { version, appVersion } = parse(read('deploy/kubernetes/Chart.yaml'))
    const named = ['deploy/kubernetes/values.yaml', 'admin/manual/first-steps/install.md'].flatMap(
      (path) => read(path).match(/(?<=cairn[:_-])\d+\.\d+\.\d+/g) ?? [path],
    )
    assert.deepEqual(
      [...new Set([lock.version, lock.packages[''].version, version, appVersion, ...named])],
      [now.release],
    )
  })
})

describe('the comparison of two releases', () => {
  const cases: [what: string, before: Shape, now: Shape, direction: Direction, breaks: string[]][] = [
    ['new members and values', { a: ['=x'] }, { a: ['=x', '=y'], b: 'string' }, 'given', []],
    ['a lost member', { a: { b: 'string' } }, { a: {} }, 'given', ['it.a.b is gone']],
    ['a lost value', ['=x', '=y'], '=x', 'taken', ['it is no longer =y']],
    ['another type', { a: 'string' }, { a: 'number' }, 'given', ['it.a is no longer string']],
    [
      'a new required parameter',
      { returns: 'void' },
      { '(0)': 'string', returns: 'void' },
      'given',
      ['it.(0) is new and required'],
    ],
    ['a new parameter of a callback', { returns: 'void' }, { '(0)': 'string', returns: 'void' }, 'taken', []],
    ['an option that became required', { 'a?': 'flag' }, { a: 'flag' }, 'taken', ['it.a is required now']],
    ['an optional member that may be undefined now', { 'a?': 'string' }, { a: ['undefined', 'string'] }, 'given', []],
    ['a field that became nullable', { a: 'string' }, { a: ['string', 'null'] }, 'given', ['it.a may be absent now']],
  ]
  for (const [what, old, now, direction, breaks] of cases)
    it(`${breaks.length > 0 ? 'fails' : 'passes'} for ${what}`, () =>
      assert.deepEqual(breaksOf(old, now, direction, NO_NAMES, 'it'), breaks))

  it('follows renamed types that refer to themselves', () => {
    const names = { before: { A: { next: 'A', id: 'string' } }, now: { B: { next: 'B' } } }
    assert.deepEqual(breaksOf('A', 'B', 'given', names, 'it'), ['A.id is gone'])
  })

  it('lets columns come last, and nowhere else', () => {
    const lost = (table: string) => lostColumns({ file: ['NAME, SIZE'] }, { file: [table] }).length
    assert.deepEqual(['NAME, SIZE, NEW', 'NAME, NEW, SIZE', 'SIZE, NAME', 'NAME, SIZES'].map(lost), [0, 1, 1, 1])
  })
})
