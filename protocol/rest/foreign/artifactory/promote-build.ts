/** POST /api/build/promote/NAME/NUMBER: one transfer of all outputs of a build. Like Artifactory, it moves them unless it is told to copy. */
import { z } from 'zod'
import { propertyChanges } from '../../../contract/records/properties.js'
import { readJson, validate } from '../../../http/body.js'
import { encodePath } from '../../../http/path.js'
import type { Reply } from '../../../http/reply.js'
import { RegistryError } from '../../../runtime/errors.js'
import { type ForeignCall, notOffered } from '../call.js'
import { laidOutReply } from '../layout.js'
import { buildNamed, noBuild, type PlacedOutput, placedOutputs } from './builds.js'
import { transfer } from './copy-move.js'
import { callOwnApi } from './own-api.js'
import { ownProperties } from './property-lists.js'

const text = z.string().max(400).optional()
const promotion = z.strictObject({
  targetRepo: text,
  sourceRepo: text,
  status: text,
  comment: text,
  ciUser: text,
  timestamp: text,
  copy: z.boolean().default(false),
  dryRun: z.boolean().default(false),
  artifacts: z.boolean().default(true),
  dependencies: z.boolean().default(false),
  scopes: z.array(z.string()).optional(),
  failFast: z.boolean().optional(),
  properties: z.record(z.string(), z.array(z.string())).default({}),
})

export async function promoteBuild(call: ForeignCall): Promise<Reply> {
  const asked = await readJson(call.request, promotion)
  const { targetRepo, sourceRepo, copy, dryRun } = asked
  if (asked.dependencies) throw notOffered("promoting a build's dependencies", 'Leave out --include-dependencies')
  if (!targetRepo || !asked.artifacts)
    throw notOffered('a status of builds', 'Name a target repository, or set properties with "jf rt set-props --build"')
  const properties = validate(ownProperties(Object.entries(asked.properties)), propertyChanges, 'body')
  const build = buildNamed(call.rest)
  const label = `${build.name}/${build.number}`
  const to = call.scan.named(targetRepo).record.key
  const source = sourceRepo ? call.scan.named(sourceRepo).record.key : undefined
  const recorded = await placedOutputs(call, build)
  if (!recorded) throw noBuild(build)
  const gone = recorded.find(({ holders }) => holders.length === 0)
  if (gone)
    throw new RegistryError(
      'conflict',
      `The build's output ${gone.path} is no longer in a repository that you may see, or a rule withholds it`,
    )
  const outputs = recorded.filter((output) => source === undefined || isIn(output, source) || isIn(output, to))
  if (outputs.length === 0)
    throw new RegistryError(
      'missing',
      `The build ${label} has no outputs${source ? ` in ${source}` : ''} that you may see`,
    )
  const from = source ?? sourceOf(call, outputs, to, copy)
  const files = outputs.filter((output) => from !== undefined && isIn(output, from)).map(({ path }) => ({ path }))
  const comment = [`build ${label.slice(0, 150)}`, asked.status, asked.comment].filter(Boolean).join(': ')
  const reply =
    from !== undefined && files.length > 0
      ? await transfer(call, { from, to, files, move: !copy, dry_run: dryRun, comment })
      : laidOutReply({ messages: [{ level: 'INFO', message: `The build ${label} is in ${to} already` }] })
  if (!dryRun && Object.keys(properties).length > 0)
    for (const { path } of outputs)
      await callOwnApi(call, 'PATCH', `/repositories/${to}/artifacts/${encodePath(path)}`, { body: { properties } })
  return reply
}

function isIn({ holders }: PlacedOutput, key: string): boolean {
  return holders.some((holder) => holder.key === key)
}

/** The repository that has all outputs which the target lacks. undefined: only the target has any. */
function sourceOf(
  { parts }: ForeignCall,
  outputs: readonly PlacedOutput[],
  to: string,
  isCopy: boolean,
): string | undefined {
  const others = [...new Set(outputs.flatMap(({ holders }) => holders.map(({ key }) => key)))].filter(
    (key) => key !== to,
  )
  if (others.length === 0) return undefined
  const complete = others.filter((key) => outputs.every((output) => isIn(output, key) || isIn(output, to)))
  const stages = parts.metadata.accessAll('stage')
  const before = stages.find(({ id }) => id === stages.find(({ repositories }) => repositories.includes(to))?.after)
  const staged = complete.find((key) => before?.repositories.includes(key))
  const original = complete.find((key) => outputs.every(({ origin }) => origin === key))
  // Anybody who may read a file can put a copy elsewhere, with properties of their own, so the original comes first.
  const chosen = staged ?? (complete.length === 1 ? complete[0] : isCopy ? original : undefined)
  if (chosen !== undefined) return chosen
  throw new RegistryError(
    'conflict',
    `The build has outputs in ${others.join(' and ')}. Name the source with --source-repo`,
  )
}
