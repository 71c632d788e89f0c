/** The REST endpoint for a sensible start. It only adds to what administrators have set, so it can be repeated when new formats come into use. */

import { z } from 'zod'
import { DEFAULT_POLICY } from '../../../protocol/contract/records/advisories.js'
import { FLEET, type Step } from '../../../protocol/contract/records/changes.js'
import type { Format } from '../../../protocol/format/format.js'
import { type AdvisoryRecipe, advisoryRecipes, OSV_ARCHIVES } from '../../../protocol/registry/advisories/recipes.js'
import { checkedExceptions, NO_SAFEGUARDS } from '../../../protocol/registry/rules/safeguards.js'
import { tellsDates } from '../../../protocol/registry/rules/undated.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { protectionStartShape } from '../../../protocol/rest/shapes/protection.js'
import { safeguardsShape } from '../../../protocol/rest/shapes/safeguards.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { someOf } from '../../../protocol/runtime/some-of.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { Advisories } from '../advisories/advisories.js'
import { sourceUrl, updateSources } from '../advisories/sources.endpoints.js'
import type { RuleBook } from '../rules/rule-book.js'
import { counted } from './guard-row.js'

export interface ProtectionStartParts {
  metadata: Pick<Metadata, 'access' | 'repositories'>
  ledger: Pick<Ledger, 'commit'>
  formats: readonly Format[]
  advisories: Advisories
  jobs: Jobs
  ruleBook: RuleBook
}

const startBody = z.strictObject({
  minimum_age_days: safeguardsShape.shape.minimum_age_days.default(3).meta({ description: '0: none is set' }),
  own_names: safeguardsShape.shape.exceptions.default([]).meta({ description: 'Globs for your own packages' }),
  only_reports: z.boolean().default(false).meta({ description: 'The minimum age refuses nothing yet' }),
  distributions: z
    .array(z.string().max(64))
    .max(20)
    .default([])
    .meta({ description: 'The distributions in your images and repositories, such as Debian or Alpine' }),
  advisories_url: sourceUrl
    .optional()
    .meta({ description: "A mirror of OSV's archives, which has npm/all.zip below it" }),
})

type StartChoices = z.output<typeof startBody>

export function protectionStartEndpoint(parts: ProtectionStartParts) {
  return endpoint({
    name: 'protection.start',
    method: 'POST',
    path: `${API}/protection/start`,
    summary:
      'Follows advisories for the formats in use, which blocks malware, and sets a minimum age. Existing settings are kept',
    access: 'administrator',
    body: startBody,
    reply: protectionStartShape,
    handle: async ({ body, principal: { name: by }, note }) => {
      checkedExceptions(body.own_names)
      const recipes = [...recipesInUse(parts), ...body.distributions.map((typed) => distributionNamed(parts, typed))]
      const { minimum_age_days, only_reports } = body
      Object.assign(note, { minimum_age_days, only_reports, own_names: body.own_names.join(' ').slice(0, 1000) })
      const sources = await followAdvisories(parts, recipes, body, by)
      return { done: [...sources, ...(await setMinimumAge(parts, body, by)), ...(await addOwnNames(parts, body, by))] }
    },
  })
}

/** The archives of distributions are large, and few organisations use more than two, so those are chosen by name. */
function recipesInUse({ metadata, formats }: ProtectionStartParts): AdvisoryRecipe[] {
  const used = new Set(metadata.repositories().map(({ format }) => format))
  return advisoryRecipes(formats).filter(({ format, isDistribution }) => !isDistribution && used.has(format))
}

/** Throws `invalid`. */
function distributionNamed({ formats }: ProtectionStartParts, typed: string): AdvisoryRecipe {
  const all = advisoryRecipes(formats).filter(({ isDistribution }) => isDistribution)
  const found = all.find(({ ecosystem }) => ecosystem.toLowerCase() === typed.toLowerCase())
  if (found) return found
  const names = all.map(({ ecosystem }) => ecosystem).join(', ')
  throw new RegistryError('invalid', `There are no advisories for a distribution named ${typed}; choose from ${names}`)
}

async function followAdvisories(
  { advisories: { sources }, jobs }: ProtectionStartParts,
  recipes: readonly AdvisoryRecipe[],
  { advisories_url: mirror }: StartChoices,
  by: string,
): Promise<string[]> {
  const base = mirror ? `${mirror.origin}${mirror.pathname.replace(/\/?$/, '/')}` : OSV_ARCHIVES
  const added: string[] = []
  for (const { name, ecosystem, url: original } of recipes) {
    const url = base + original.slice(OSV_ARCHIVES.length) + (mirror?.search ?? '')
    // A source keeps its URL, unless a mirror is named.
    if (sources.all().some((one) => one.url === url || (one.id === name && !mirror))) continue
    await sources.save(name, url, by)
    added.push(ecosystem)
  }
  if (added.length === 0) return ['The sources of advisories stay as they are.']
  await updateSources(jobs, by)
  return [
    `Cairn now follows the advisories about ${someOf(added)}. As soon as it has read them, it blocks malware and shows vulnerabilities.`,
  ]
}

async function setMinimumAge(parts: ProtectionStartParts, choices: StartChoices, by: string): Promise<string[]> {
  const { metadata, formats, ruleBook } = parts
  const { minimum_age_days: days, own_names: exceptions, only_reports: onlyReports } = choices
  const before = metadata.access('safeguards', 'registry') ?? NO_SAFEGUARDS
  if (before.minimumAgeDays > 0) return [`The minimum age of ${counted(before.minimumAgeDays, 'day')} stays.`]
  if (days === 0) return ['No minimum age was set.']
  // The choice applies to the minimum ages of repositories too, and those must go on as before.
  const keepsChoice = metadata.repositories().some(({ rules }) => (rules?.cooldownDays ?? 0) > 0)
  const undated = keepsChoice ? (before.undated ?? 'wait') : 'allow'
  await commit(parts, { kind: 'access', subject: 'safeguards', id: before.id, record: { ...before, undated } }, by)
  await ruleBook.add([{ terms: { kind: 'minimum_age', days, exceptions }, ...(onlyReports && { onlyReports }) }], by)
  const dateless = someOf(formats.filter((format) => !tellsDates(format)).map(({ name }) => name))
  return [
    onlyReports
      ? `A minimum age of ${counted(days, 'day')} only reports what it would refuse, until you enforce it.`
      : `New versions from other registries wait ${counted(days, 'day')}.`,
    undated === 'allow'
      ? `Versions without a date from their upstream do not wait. That is usual for ${dateless}, and happens with some proxies; the overview counts them.`
      : `Versions without a date from their upstream, as is usual for ${dateless}, wait from their first request, even old ones.`,
  ]
}

async function addOwnNames(
  parts: ProtectionStartParts,
  { own_names: names }: StartChoices,
  by: string,
): Promise<string[]> {
  if (names.length === 0) return []
  const safeguards = parts.metadata.access('safeguards', 'registry') ?? NO_SAFEGUARDS
  const policy = parts.metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
  const exceptions = [...new Set([...safeguards.exceptions, ...names])]
  const ownNames = [...new Set([...policy.ownNames, ...names])]
  await commit(
    parts,
    { kind: 'access', subject: 'safeguards', id: safeguards.id, record: { ...safeguards, exceptions } },
    by,
  )
  await commit(parts, { kind: 'access', subject: 'advisoryPolicy', id: policy.id, record: { ...policy, ownNames } }, by)
  const stricter = parts.metadata.repositories().filter(({ rules }) => (rules?.cooldownDays ?? 0) > 0)
  const except =
    stricter.length === 0 ? '' : `, except in ${someOf(stricter.map(({ key }) => key))}, whose own minimum age stays`
  return [
    `${someOf(names)} need not wait${except}. If you never publish such names in other registries, reserve them, so that nobody else can plant a package there.`,
  ]
}

async function commit({ ledger }: ProtectionStartParts, step: Step, by: string): Promise<void> {
  await ledger.commit({ scope: FLEET, steps: [step], by })
}
