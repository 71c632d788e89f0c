/**
 * Applies a plugin's reply to the event of a published version: it either blocks the version with a reason, or allows it. A block is an
 * ordinary rule of the repository, so every node enforces it, and every refusal explains it. Its reason begins with the name of the plugin.
 * If the repository quarantines every new version, the reply also approves or rejects the version.
 */
import { z } from 'zod'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { BlockRule, RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { ownBlocks } from '../../../protocol/registry/rules/review.js'
import type { AuditEntry } from '../../../protocol/rest/api/serve.js'
import { changedRules, MAX_RULES } from '../../../protocol/rest/shapes/rule-fields.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Admission } from '../../packages/admission/admission.js'
import { obeyWebhook } from '../../packages/admission/webhook-approval.js'
import type { Repositories } from '../../packages/repositories/repositories.js'
import type { Sent } from './send.js'
import { type Delivery, type Webhook, wants } from './webhook.js'

export interface VerdictParts {
  repositories: Pick<Repositories, 'update'>
  find: (key: string) => RepositoryRecord | undefined
  formats: readonly Format[]
  audit: (entry: AuditEntry) => Promise<void>
  admission: Pick<Admission, 'contextOf'>
  webhooks: () => Promise<Webhook[]>
}

const ABOUT_VERSIONS = ['version.published', 'files.added']

const verdict = z.object({
  verdict: z.enum(['allow', 'block']),
  reason: z.string().trim().max(800).default('no reason was given'),
})

const judged = z.object({
  data: z.object({
    repository: z.string(),
    package: z.string(),
    version: z.string(),
    files: z.array(z.object({ sha256: z.string() })),
  }),
})

/** Throws `invalid` for a reply that is neither empty nor a verdict. */
export async function obeyVerdict(webhook: Webhook, { type, body }: Delivery, sent: Sent, parts: VerdictParts) {
  // A plugin that receives all events may allow whatever it does not know.
  const isAsked = ABOUT_VERSIONS.includes(type) || (type === 'version.held' && webhook.types.includes(type))
  if (!isAsked || sent.whole === '') return
  const answer = verdict.safeParse(parsed(sent.whole))
  if (!answer.success) throw new RegistryError('invalid', 'The reply is no verdict')
  const { data } = judged.parse(JSON.parse(body))
  const record = parts.find(data.repository)
  if (!record) return
  if (type !== 'version.held') await changeBlock(webhook, record, data, answer.data, parts)
  if (!record.rules?.holdsNew) return
  const others = (await parts.webhooks()).filter((other) => other.name !== webhook.name && isWaitedFor(other, record))
  await obeyWebhook(parts.admission.contextOf(record), {
    ...answer.data,
    webhook: webhook.name,
    package: data.package,
    version: data.version,
    digests: data.files.map(({ sha256 }) => sha256),
    asked: [webhook.name, ...others.map(({ name }) => name)],
  })
}

/** A plugin that was paused because it failed has not answered yet. */
function isWaitedFor(webhook: Webhook, { key, project, type }: RepositoryRecord): boolean {
  if (!webhook.mayBlock || !(webhook.isEnabled || webhook.pauseReason !== undefined)) return false
  const event = { id: '', time: '', subject: '', repository: { key, project }, data: {} }
  if (webhook.types.includes('version.held')) return wants(webhook, { ...event, type: 'version.held' })
  return type === 'local' && wants(webhook, { ...event, type: 'version.published' })
}

async function changeBlock(
  webhook: Webhook,
  record: RepositoryRecord,
  data: z.output<typeof judged>['data'],
  answer: z.output<typeof verdict>,
  parts: VerdictParts,
): Promise<void> {
  const prefix = `${webhook.name}: `
  const rule = ruleFor(data, record, parts.formats)
  const isOwn = (block: BlockRule) =>
    block.name === rule.name &&
    block.versions === rule.versions &&
    block.digest === rule.digest &&
    block.reason.startsWith(prefix)
  const blocks = answer.verdict === 'block'
  const reason = prefix + answer.reason
  const own = (record.rules?.blocked ?? []).filter(isOwn)
  if (blocks ? own.some((block) => block.reason === reason) : own.length === 0) return
  const by = `webhook:${webhook.name}`
  await parts.repositories.update(
    record.key,
    ({ rules }) => {
      const others = ownBlocks(rules).filter((block) => !isOwn(block))
      if (blocks && others.length >= MAX_RULES)
        throw new RegistryError('conflict', `${record.key} has ${MAX_RULES} rules that block versions already`)
      return { rules: changedRules(rules, { blocked: blocks ? [...others, { ...rule, reason }] : others }) ?? null }
    },
    by,
  )
  await parts.audit({
    who: by,
    action: blocks ? 'webhooks.block' : 'webhooks.allow',
    subject: `/api/v1/repositories/${record.key}`,
    outcome: 'ok',
    requestId: '',
    remote: '',
    detail: { package: data.package, version: data.version, reason },
  })
}

/** Names the version, or the bytes where the version cannot be written in a rule. */
function ruleFor(
  { package: name, version, files }: z.output<typeof judged>['data'],
  { format }: RepositoryRecord,
  formats: readonly Format[],
): Omit<BlockRule, 'reason'> {
  const released = formats.find((one) => one.name === format)?.grammar?.release?.(name)
  const about = released ?? { package: name, version }
  const digest = files[0]?.sha256 as Digest | undefined
  if (digest !== undefined && !/^[^\s,<>=*]+$/.test(about.version)) return { name: about.package, digest }
  return { name: about.package, versions: about.version }
}

function parsed(text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : JSON.parse(text)
  } catch {
    return undefined
  }
}
