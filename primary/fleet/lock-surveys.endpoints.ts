/** REST endpoints that ask the primary and its nodes how much of a lock file they hold, and make them fetch the rest. */
import { z } from 'zod'
import type { Principal } from '../../protocol/contract/records/principal.js'
import { MAX_NAMED } from '../../protocol/contract/wire/lock-survey.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import { accessRefused } from '../../protocol/registry/access/refusal.js'
import { lockSupportOf } from '../../protocol/registry/lock-files/batch.js'
import { type LockSurveyParts, surveyLocks } from '../../protocol/registry/lock-files/survey.js'
import { endpoint } from '../../protocol/rest/api/endpoint.js'
import { jsonLinesReply, lockBody } from '../../protocol/rest/api/locks.js'
import { API } from '../../protocol/rest/api/reads.js'
import { surveyList, surveyShape } from '../../protocol/rest/shapes/lock-surveys.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { matchesAny } from '../../protocol/runtime/glob.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { LockAnswer } from './lock-answer.js'
import { lockFileQuery, readLockFile } from './lock-file.reader.js'
import type { LockSurvey, LockSurveys, SurveyedPlace } from './lock-surveys.js'
import type { Nodes } from './nodes.js'

/** Nodes read a question of at most 4 MiB. */
const MAX_QUESTION = 3_500_000
const PRIMARY = 'primary'
/** A node that has not reported after this time runs an older version, or is busy. */
const SILENT_MS = 15_000

export interface LockSurveyEndpointsParts extends LockSurveyParts {
  metadata: Pick<Metadata, 'repository' | 'access' | 'head'>
  gate: Gate
  nodes: Pick<Nodes, 'list'>
  lockSurveys: LockSurveys
  nowMs: () => number
}

export function lockSurveyEndpoints(parts: LockSurveyEndpointsParts) {
  const { gate, lockSurveys, nowMs } = parts
  const begin = async (draft: Pick<LockSurvey, 'question' | 'elsewhere' | 'unchecked' | 'places'>) => {
    const survey = lockSurveys.start({ ...draft, startedAtMs: nowMs() })
    if (draft.places.some(({ id }) => id === PRIMARY)) void surveyHere(parts, survey)
    return surveyJson(survey, nowMs())
  }
  const requireAuditor = (principal: Principal) => {
    if (!gate.mayAudit(principal))
      throw accessRefused(gate, principal, 'Only an administrator or an auditor can do this.')
  }
  return [
    endpoint({
      name: 'lock_surveys.create',
      method: 'POST',
      path: `${API}/repositories/{key}/lock-surveys`,
      summary: 'Asks the primary and nodes how much of a lock file they hold. The body is the lock file itself',
      access: { repository: 'read' },
      query: lockFileQuery.extend({
        place: z.string().max(256).optional().meta({ description: 'A site, a node, or `primary`; default: all' }),
      }),
      body: 'stream',
      reply: surveyShape,
      status: 201,
      handle: async ({ repository, principal, request, query }) => {
        requireAuditor(principal)
        const sent = { ...query, format: repository.format, withFiles: true }
        const { locked, elsewhere, unchecked } = await readLockFile(request.body, sent, clientOf(request, principal))
        const question = {
          repository: repository.key,
          user: principal.name,
          locked,
          isFetching: false,
          ...(query.platform === undefined ? {} : { platform: query.platform }),
        }
        if (JSON.stringify(question).length > MAX_QUESTION)
          throw new RegistryError('too_large', 'The lock file names too many files to ask nodes about them')
        const places = await placesOf(parts, repository.key, query.place)
        return begin({ question, elsewhere, unchecked, places })
      },
    }),
    endpoint({
      name: 'lock_surveys.ask_node',
      method: 'POST',
      path: `${API}/repositories/{key}/lock-surveys/node`,
      summary:
        'Asks one node which files it stores. Sends a line of JSON for each version, and one with `problem` if the node fails',
      access: { repository: 'read' },
      asks: true,
      body: lockBody.extend({
        items: lockBody.shape.items.max(MAX_NAMED),
        node: z.string().max(64).meta({ description: 'Id of the node' }),
        fetch: z.boolean().default(false).meta({ description: 'Whether the node fetches what it lacks' }),
      }),
      reply: 'raw',
      handle: async ({ repository, principal, request, body }) => {
        requireAuditor(principal)
        lockSupportOf(parts.formats, repository)
        const node = (await nodesWith(parts, repository.key)).find(({ id }) => id === body.node)
        if (!node) throw new RegistryError('missing', `The node is not online, or may not store ${repository.key}`)
        const question = {
          repository: repository.key,
          user: principal.name,
          locked: body.items,
          platform: body.platform,
          isFetching: body.fetch,
          position: parts.metadata.head,
        }
        return jsonLinesReply(orProblem(lockSurveys.follow(new LockAnswer(node.id, question, nowMs), request.signal)))
      },
    }),
    endpoint({
      name: 'lock_surveys.list',
      method: 'GET',
      path: `${API}/lock-surveys`,
      summary: 'Lists the last 20 surveys since the primary started, without the names of what is missing',
      access: 'auditor',
      reply: surveyList,
      handle: async () => ({ items: lockSurveys.list().map((survey) => surveyJson(survey, nowMs(), 0)) }),
    }),
    endpoint({
      name: 'lock_surveys.get',
      method: 'GET',
      path: `${API}/lock-surveys/{id}`,
      summary: 'Returns what the primary and the nodes have reported so far',
      access: 'auditor',
      reply: surveyShape,
      handle: async ({ params }) => surveyJson(lockSurveys.get(params.id), nowMs()),
    }),
    endpoint({
      name: 'lock_surveys.fetch',
      method: 'POST',
      path: `${API}/lock-surveys/{id}/fetch`,
      summary:
        'Makes the same places, or one of them, fetch what they lack. Returns a new survey that shows the progress',
      access: 'administrator',
      body: z.strictObject({ place: z.string().max(64).optional().meta({ description: 'Id of a place' }) }),
      reply: surveyShape,
      status: 201,
      handle: async ({ params, body, principal }) => {
        const { question, places, ...entries } = lockSurveys.get(params.id)
        return begin({
          ...entries,
          question: { ...question, user: principal.name, isFetching: true },
          places: body.place === undefined ? places : places.filter(({ id }) => id === body.place),
        })
      },
    }),
  ]
}

/** The status was sent before the node failed, so the last line says why. */
async function* orProblem(states: AsyncIterable<object>): AsyncGenerator<object, void, undefined> {
  try {
    yield* states
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    yield { problem: error.message }
  }
}

/** The online nodes that may store the repository. */
async function nodesWith(
  { nodes }: Pick<LockSurveyEndpointsParts, 'nodes'>,
  repository: string,
): Promise<SurveyedPlace[]> {
  return (await nodes.list())
    .filter(({ state, repositories }) => state === 'online' && matchesAny(repositories, repository))
    .map(({ id, name, heartbeat }) => ({ id, name: name || id, site: heartbeat?.site }))
}

async function placesOf(
  parts: Pick<LockSurveyEndpointsParts, 'nodes'>,
  repository: string,
  place: string | undefined,
): Promise<SurveyedPlace[]> {
  const all: SurveyedPlace[] = [
    { id: PRIMARY, name: PRIMARY, site: undefined },
    ...(await nodesWith(parts, repository)),
  ]
  const chosen =
    place === undefined ? all : all.filter(({ id, name, site }) => [id, name, site].some((one) => one === place))
  if (chosen.length > 0) return chosen
  throw new RegistryError('missing', `${place} is not online, or may not hold ${repository}`)
}

async function surveyHere(parts: LockSurveyParts, { question, reports }: LockSurvey): Promise<void> {
  try {
    for await (const report of surveyLocks(parts, question, new AbortController().signal))
      reports.set(PRIMARY, { ...report, missing: [...report.missing] })
  } catch (error) {
    const problem = error instanceof RegistryError ? error.message : 'The primary could not look'
    reports.set(PRIMARY, { done: 0, held: 0, fetchedBytes: 0, missing: [], isComplete: true, problem })
  }
}

function surveyJson(survey: LockSurvey, nowMs: number, named = MAX_NAMED): z.input<typeof surveyShape> {
  const { id, question, startedAtMs, elsewhere, unchecked, places, reports } = survey
  const isLate = nowMs - startedAtMs > SILENT_MS
  return {
    id,
    repository: question.repository,
    started_at: new Date(startedAtMs).toISOString(),
    is_fetching: question.isFetching,
    versions: question.locked.length + unchecked.length,
    elsewhere: [...elsewhere],
    places: places.map((place) => {
      const report = reports.get(place.id)
      const answered = report?.isComplete ? (report.problem === undefined ? 'complete' : 'failed') : 'working'
      return {
        id: place.id,
        name: place.name,
        site: place.site ?? null,
        state: report ? answered : isLate ? 'silent' : 'asked',
        done: report ? report.done + unchecked.length : 0,
        held: report?.held ?? 0,
        fetched_bytes: report?.fetchedBytes ?? 0,
        missing: report ? [...unchecked, ...report.missing].slice(0, named) : [],
        problem: report?.problem ?? null,
      }
    }),
  }
}
