/** The repositories that are requested, each with one package, and the sentences about who may do what there. */
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { MemoryFleet } from '../support/memory-fleet.js'
import { PROJECT, sentences, type Visitor, visitors } from './askers.js'
import { plant } from './flowers.js'
import type { Place, Sentence, World } from './model.js'
import { below } from './routes.js'

export interface Planted extends Place {
  /** Name of the package in it. */
  flower: string
  more?: Partial<RepositoryRecord>
}

export const PLANTED: Planted[] = [
  { key: 'mine', flower: 'violet', more: { project: PROJECT } },
  { key: 'open', flower: 'daisy', public: true },
  { key: 'lent', flower: 'poppy' },
  { key: 'theirs', flower: 'orchid' },
  { key: 'aged', flower: 'aster' },
]
export const BUNCH: Planted = { key: 'bunch', flower: 'violet', more: { type: 'virtual', members: ['mine', 'theirs'] } }
export const REPOSITORIES = [...PLANTED, BUNCH]
/** A repository for which the data on a cut-off node is too old. */
export const AGED = 'aged'
/** A repository that never existed. */
export const ABSENT = 'gone'

export interface Garden {
  world: World
  everybody: Visitor[]
}

/** `more`: additional sentences. */
export async function grow(fleet: MemoryFleet, format: string, more: Sentence[] = []): Promise<Garden> {
  const [flower, absent] = [below(format, 'violet'), below(format, 'absent')]
  const said = [...sentences({ flower, absent }), ...more]
  const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  for (const { key, flower, public: isPublic = false, more } of PLANTED) {
    await fleet.repository(key, format, { public: isPublic, ...more })
    await plant(ann, `/repository/${key}`, format, flower)
  }
  await fleet.repository(BUNCH.key, format, { public: false, ...BUNCH.more })
  await fleet.indexer.settled()
  const paths = ['', flower, absent, 'no/such/folder/']
  const everybody = await visitors(fleet, said)
  return {
    world: { sentences: said, paths },
    everybody: format === 'cargo' ? [...everybody, ...alone(everybody)] : everybody,
  }
}

/** Cargo sends its token without a scheme. */
function alone(everybody: Visitor[]): Visitor[] {
  return everybody
    .filter(({ name }) => ['reader', 'nobody', 'revoked token'].includes(name))
    .map((visitor) => ({
      ...visitor,
      name: `${visitor.name}, alone`,
      authorization: visitor.authorization?.replace('Bearer ', ''),
    }))
}
