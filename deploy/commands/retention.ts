/** `cairn retention …`: rules that remove old versions; what they would remove, what they removed, and how it comes back. */

import type { Command } from 'commander'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Client, listOf } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ReplyOf, RequestBodyOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, counted, print, size, type Terminal, tableOf } from '../terminal.js'
import { clientCommand, repeatable, wholeNumber } from './options.js'
import { commandGroup, rest } from './rest.js'

type ShownRetention = ReplyOf<'GET /repositories/{key}/retention'>
type RetentionPreview = ReplyOf<'POST /repositories/{key}/retention/preview'>
type ForeseenVersion = RetentionPreview['items'][number]

const DAYS = wholeNumber(1, 36_500)
const MAX_LISTED = 1_000_000

const RULES: Columns<NonNullable<ShownRetention['rules']>[number]> = {
  RULE: 'name',
  CONCERNS: ({ packages, versions, untagged }) =>
    [packages, versions, untagged ? 'untagged' : undefined].filter(Boolean).join(' ') || 'everything',
  'KEEPS NEWEST': 'keep_newest',
  DAYS: 'keep_days',
  'DOWNLOADED DAYS': 'keep_downloaded_days',
}

const FORESEEN: Columns<ForeseenVersion> = {
  PACKAGE: 'package',
  VERSION: 'version',
  TAGS: ({ tags }) => tags ?? '',
  PUBLISHED: 'published_at',
  RULE: 'rule',
  FREES: ({ bytes }) => size(bytes),
}

interface PolicyFlags extends ClientFlags {
  project?: boolean
}

export function retentionCommand(terminal: Terminal): Command {
  return commandGroup('retention', 'manage rules that remove old versions', terminal, [
    show(terminal),
    add(terminal),
    drop(terminal),
    keep(terminal),
    preview(terminal),
    rest('removed <key>', 'GET /repositories/{key}/retention/removals', {
      summary: 'list what rules have removed, the newest first',
      fields: { limit: 1000 },
      arguments: { key: 'repository' },
      options: {
        '--limit <number>': { about: 'most versions to list', field: null, parse: wholeNumber(1, MAX_LISTED) },
      },
      columns: { REMOVED: 'removed_at', PACKAGE: 'package', VERSION: 'version', RULE: 'rule', JOB: 'job' },
    }),
    restore(terminal),
  ])
}

function policyCommand(name: string, summary: string): Command {
  return clientCommand(name, summary)
    .argument('<key>', 'repository')
    .option('--project', 'the key is that of a project; its rules hold for all its repositories')
}

function show(terminal: Terminal): Command {
  return policyCommand('show', 'show the rules').action(async (key: string, flags: PolicyFlags) => {
    const policy = await (await connect(flags, terminal)).call(`GET ${policyPath(flags)}`, { key })
    print(terminal, flags, policy, () => textOf(policy))
  })
}

interface RuleFlags extends PolicyFlags {
  packages?: string
  versions?: string
  untagged?: boolean
  newest?: number
  days?: number
  downloaded?: number
}

function add(terminal: Terminal): Command {
  return policyCommand('add', 'add a rule, or replace the one with this name')
    .argument('<rule>', 'name of the rule')
    .option('--packages <glob>', 'only packages with such names')
    .option('--versions <range>', 'only such versions: *-SNAPSHOT, ">=1.0 <2", or tag:pr-*')
    .option('--untagged', 'only versions without a tag')
    .option('--newest <number>', 'keep this many versions of each package; default: 1', wholeNumber(0, MAX_LISTED))
    .option('--days <number>', 'keep versions that are younger', DAYS)
    .option('--downloaded <days>', 'keep versions that were downloaded within this many days', DAYS)
    .action(async (key: string, rule: string, flags: RuleFlags) => {
      const { packages, versions, untagged, newest, days, downloaded } = flags
      if ([versions, untagged, newest, days, downloaded].every((condition) => condition === undefined))
        throw usageError(
          'Say which versions stay, with --newest, --days or --downloaded, or which ones go, with --versions or --untagged',
        )
      const draft = { name: rule, packages, versions, untagged, keep_newest: newest, keep_days: days }
      await change(terminal, key, flags, (policy) => {
        const others = listOf(policy.rules).filter(({ name }) => name !== rule)
        return { ...policy, rules: [...others, { ...draft, keep_downloaded_days: downloaded }] }
      })
    })
}

function drop(terminal: Terminal): Command {
  return policyCommand('remove', 'remove a rule')
    .argument('<rule>', 'name of the rule')
    .action(async (key: string, rule: string, flags: PolicyFlags) => {
      await change(terminal, key, flags, (policy) => {
        const rules = listOf(policy.rules)
        const left = rules.filter(({ name }) => name !== rule)
        if (left.length === rules.length) throw new RegistryError('missing', `${key} has no rule ${rule}`)
        return { ...policy, rules: left }
      })
    })
}

function keep(terminal: Terminal): Command {
  return policyCommand('keep', 'say what always stays; without options, nothing does')
    .option('--tag <glob>', 'versions with such a tag; repeatable', repeatable)
    .option('--package <name>', 'packages with such names, or name@versions; repeatable', repeatable)
    .action(async (key: string, flags: PolicyFlags & { tag?: string[]; package?: string[] }) => {
      const { tag = [], package: packages = [] } = flags
      await change(terminal, key, flags, (policy) => ({ ...policy, keep_tags: tag, keep_packages: packages }))
    })
}

function preview(terminal: Terminal): Command {
  return clientCommand('preview', 'show what the rules would remove now, and how many bytes that frees')
    .argument('<key>', 'repository')
    .action(async (key: string, flags: ClientFlags) => {
      const found = await foreseen(await connect(flags, terminal), key)
      const { items, silent_nodes: silent } = found
      print(terminal, flags, found, () =>
        [
          ...silent.map(
            ({ node, since }) =>
              `${node} has not reported since ${since}; everything that it may serve counts as used.`,
          ),
          tableOf(FORESEEN, items),
          `${counted(items.length, 'version')}, ${size(bytesOf(items))}`,
        ].join('\n'),
      )
    })
}

async function foreseen(client: Client, key: string) {
  const items: ForeseenVersion[] = []
  for (let after: string | undefined; ;) {
    const page = await client.call('POST /repositories/{key}/retention/preview', { key, body: { after } })
    items.push(...page.items)
    if (typeof page.next !== 'string') return { items, silent_nodes: listOf(page.silent_nodes) }
    after = page.next
  }
}

/** What the rules would remove from a repository now, as far as one request finds out. */
async function effect(client: Client, key: string): Promise<string> {
  try {
    const { items: found, next } = await client.call('POST /repositories/{key}/retention/preview', {
      key,
      body: { limit: 10_000 },
    })
    const names = [...new Set(found.map(({ rule }) => rule))]
    const byRule = names.map((name) => `, ${found.filter(({ rule }) => rule === name).length} by ${name}`).join('')
    const least = next === null ? '' : 'at least '
    return `Versions that would go from ${key} now: ${least}${found.length}${byRule}; ${size(bytesOf(found))}`
  } catch (error) {
    // A rule of a project need not fit the formats of all its repositories.
    if (!(error instanceof RegistryError && error.kind === 'invalid')) throw error
    return `Nothing goes from ${key}: ${error.message}`
  }
}

function bytesOf(items: readonly ForeseenVersion[]): number {
  return items.reduce((sum, { bytes }) => sum + bytes, 0)
}

function restore(terminal: Terminal): Command {
  return clientCommand('restore', 'bring back what rules have removed; the rules leave it alone from then on')
    .argument('<key>', 'repository')
    .option('--job <id>', 'only what this job removed')
    .option('--package <name>', 'only this package')
    .action(async (key: string, flags: ClientFlags & { job?: string; package?: string }) => {
      const client = await connect(flags, terminal)
      const asked = { job: flags.job, package: flags.package }
      const isAll = flags.job === undefined && flags.package === undefined
      if (
        isAll &&
        (await client.all('GET /repositories/{key}/retention/removals', { key, query: { limit: 1 } }, 1)).length === 0
      )
        throw new RegistryError('missing', `Rules have removed nothing from ${key}`)
      const { job } = await client.call('POST /repositories/{key}/retention/restore', { key, body: asked })
      print(terminal, flags, { job }, () => `Job ${job} brings it back: cairn job show ${job}`)
    })
}

async function change(
  terminal: Terminal,
  key: string,
  flags: PolicyFlags,
  edit: (policy: ShownRetention) => RequestBodyOf<'PUT /repositories/{key}/retention'>,
): Promise<void> {
  const client = await connect(flags, terminal)
  const path = policyPath(flags)
  const policy = await client.call(`PUT ${path}`, { key, body: edit(await client.call(`GET ${path}`, { key })) })
  print(terminal, flags, policy, () => textOf(policy))
  if (flags.json) return
  const { repositories } = flags.project ? await client.call('GET /projects/{key}', { key }) : { repositories: [key] }
  for (const one of listOf(repositories)) terminal.out.write(`${await effect(client, one)}\n`)
}

function policyPath({ project }: PolicyFlags) {
  return project ? '/projects/{key}/retention' : '/repositories/{key}/retention'
}

function textOf({ rules, keep_tags, keep_packages }: ShownRetention): string {
  const kept = [...listOf(keep_tags), ...listOf(keep_packages)]
  const always =
    kept.length > 0
      ? `
Always stays: ${kept.join(' ')}`
      : ''
  return `${tableOf(RULES, rules)}${always}`
}
