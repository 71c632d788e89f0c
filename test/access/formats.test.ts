/**
 * The access matrix of the formats' routes: every route × visitor × repository, and every route × visitor × place and URL form, compared
 * with the model. A visitor who may not see a repository must get, header by header, the same reply as for a repository that never existed.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import type { Format } from '../../protocol/format/format.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import type { Visitor } from './askers.js'
import { ABSENT, AGED, BUNCH, type Garden, grow, PLANTED, type Planted, REPOSITORIES } from './garden.js'
import { type Answer, expected, may, sees, type World } from './model.js'
import { type Asked, below, requestsFor } from './routes.js'
import { withoutStackTraces } from './stack-traces.js'
import { asking, type Told, told, type Way } from './told.js'

const PLACES = ['primary', 'node', 'node cut off'] as const

withoutStackTraces()

for (const format of formats) {
  describe(`access to routes: ${format.name}`, () => {
    let fleet: MemoryFleet
    let garden: Garden
    before(async () => {
      fleet = await MemoryFleet.open()
      garden = await grow(fleet, format.name)
    })
    after(() => fleet.close())

    for (const [route, asked] of requestsFor(format).entries())
      it(asked.name, async () => {
        const differences: string[] = []
        for (const place of PLACES) {
          fleet.cutOff = place === 'node cut off'
          if (fleet.cutOff) fleet.stale.add(AGED)
          for (const [index, visitor] of garden.everybody.entries())
            for (const repository of REPOSITORIES) {
              const isInTurn = visitor.is === 'anonymous' || hasTurn(place, route + index)
              const stale = fleet.cutOff && repository.key === AGED
              if (!isInTurn && !stale && repository.key !== 'mine') continue
              differences.push(
                ...(await compare({
                  fleet,
                  world: garden.world,
                  place,
                  visitor,
                  repository: { ...repository, stale },
                  asked,
                  format,
                  isInTurn,
                })),
              )
            }
        }
        fleet.cutOff = false
        fleet.stale.clear()
        assert.deepEqual(differences.slice(0, 12), [], `${differences.length} differences`)
      })

    it(`all ${format.name} requests failed only because of the client`, () =>
      assert.deepEqual(
        fleet.failures.filter((error) => !String(error).includes('cannot be reached')),
        [],
      ))
  })
}

/**
 * All places share one gate, so they take turns. The primary and the node each get all requests of every second visitor, and the node that
 * is cut off those of every fifth. The other visitors only send a plain request to `mine` and to a stale repository there.
 */
function hasTurn(place: (typeof PLACES)[number], turn: number): boolean {
  return place === 'node cut off' ? turn % 5 === 0 : place === PLACES[turn % 2]
}

interface Cell {
  fleet: MemoryFleet
  world: World
  place: (typeof PLACES)[number]
  visitor: Visitor
  repository: Planted
  asked: Asked
  format: Format
  isInTurn: boolean
}

async function compare(cell: Cell): Promise<string[]> {
  const { fleet, world, place, visitor, repository, asked, format } = cell
  const { key, flower } = repository
  // The primary exchanges a password for a token.
  const exchanges = asked.need === 'account' && visitor.is !== 'invalid' && visitor.authorization?.startsWith('Basic')
  const unreachable = (asked.writes || exchanges === true) && place === 'node cut off'
  const path = asked.subject(flower)
  const answer = expected(world, visitor, { need: asked.need, place: repository, path, unreachable, challenges: true })
  // Indexes over a whole virtual repository list what all members have.
  const members = PLANTED.filter((one) => path === undefined && repository.more?.members?.includes(one.key))
  const isPartial = answer === 'answered' && !members.every((one) => may(world, visitor, 'read', one, undefined))
  const should = !isPartial ? answer : visitor.is === 'anonymous' ? 'challenged' : 'forbidden'
  const unseen = !sees(world, visitor, repository)
  const side = place === 'primary' ? fleet.primary : fleet.node
  const send = async (of: string, way: Way, address: (key: string) => string): Promise<Told> => {
    const request = asking(way, address(of), visitor.authorization)
    return told(request, (await side.handle(request)) ?? { status: 0, headers: {} }, of)
  }
  const differences: string[] = []
  // All URL forms and methods are tried with one repository. The others get plain requests, and so do requests that do not depend on the
  // connection to the primary.
  const isWhole = cell.isInTurn && key === 'mine' && place !== 'node cut off'
  for (const [index, address] of addresses(format, asked.path(flower))
    .slice(0, isWhole ? undefined : 1)
    .entries())
    for (const way of ways(asked, flower, unseen).slice(0, isWhole && index === 0 ? undefined : 1)) {
      const reply = await send(key, way, address)
      const absent = unseen ? await send(ABSENT, way, address) : undefined
      const fault =
        faultOf(reply, absent, should) ?? (should === 'answered' ? contentFault(cell, reply, way) : undefined)
      if (fault === undefined) continue
      const where = `${place}, ${visitor.name}: ${way.method} ${address(key)} ${JSON.stringify(way.headers)}`
      differences.push(`${where}: should be ${should}, ${fault}: ${reply.text.slice(0, 300)}`)
    }
  return differences
}

function faultOf(reply: Told, absent: Told | undefined, should: Answer): string | undefined {
  if (should === 'answered' && absent) return absent.text === reply.text ? undefined : `is not as ${absent.text}`
  const was = answerOf(reply, absent)
  if (was !== should) return `was ${was}`
  if (was === 'challenged' && !reply.challenged) return 'has no challenge'
  return absent && absent.text !== reply.text ? `is not as ${absent.text}` : undefined
}

/** Checks that content was sent only to visitors who may have it, and that nothing else was sent with it. */
function contentFault({ world, visitor, repository, asked, place }: Cell, reply: Told, { method }: Way) {
  const { key, flower } = repository
  const reads = (one: Planted) => may(world, visitor, 'read', one, below(asked.name.split(' ')[0] ?? '', one.flower))
  const [mine] = PLANTED
  const gets = key !== BUNCH.key || (mine !== undefined && may(world, visitor, 'read', mine, undefined))
  if (asked.method === 'GET' && !asked.writes && asked.need === 'read' && !asked.empty) {
    if (gets && reply.status >= 400) return `at ${place} got nothing`
    if (!gets && reply.status < 300 && asked.path('…').includes('…')) return 'got what a hidden member holds'
  }
  if (method === 'HEAD') return undefined
  const leaked = PLANTED.filter(
    (one) => !asked.path(flower).includes(one.flower) && reply.text.includes(one.flower) && !reads(one),
  )
  return leaked.length > 0 ? `leaks ${leaked.map((one) => one.flower)}` : undefined
}

/** The URL forms that lead to one object. */
function addresses({ name, root }: Format, path: string): ((key: string) => string)[] {
  const forms = ['/repository', `/${name}`, '/artifactory', `/artifactory/api/${name}`].map(
    (form) => (key: string) => `${form}/${key}${path}`,
  )
  return root !== undefined && path.startsWith(`/${root}/`)
    ? [...forms, (key) => `/${root}/${key}${path.slice(root.length + 1)}`]
    : forms
}

/** For an object that does not exist, an invalid body is not read either. */
function ways({ method, body, headers = {} }: Asked, flower: string, unseen: boolean): Way[] {
  const plain: Way = { method, headers, body: body?.(flower) }
  if (method !== 'GET') return unseen ? [plain, { ...plain, body: 'no sense' }] : [plain]
  return [plain, { ...plain, method: 'HEAD' }, { ...plain, headers: { range: 'bytes=0-1' } }]
}

function answerOf({ status, text }: Told, absent: Told | undefined): Answer {
  if (status === 401) return 'challenged'
  if (status === 403) return 'forbidden'
  if (status === 503) return 'unavailable'
  return status === 404 && absent?.text === text ? 'hidden' : 'answered'
}
