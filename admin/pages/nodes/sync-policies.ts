/** A node's sync policies as sentences, and the form that adds one. */

import type { z } from 'zod'
import { nodeShape } from '../../../protocol/rest/shapes/nodes.js'
import type { FieldChoice } from '../../fields.js'
import { filledValue, listOf } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api, type RestClient } from '../../rest.js'
import { anywayBox } from '../existing-names.js'
import type { PageContext } from '../page.js'
import { repositoriesOf } from '../people/right-words.js'
import { sentences } from '../repositories/sections.js'

type SyncPolicy = z.output<typeof nodeShape>['sync_policies'][number]

const MODES: readonly FieldChoice[] = [
  ['eager', 'As soon as they are published'],
  ['scheduled', 'In a time window'],
  ['on_demand', 'When a client asks'],
]

export function policyList(policies: readonly SyncPolicy[], { forms, administers }: PageContext): Content {
  const items = policies.map((one) => ({
    text: policySentence(one),
    actions:
      administers &&
      forms.form('drop', { button: 'Remove', of: nameOf(one), label: `Remove policy for ${one.repository}` }),
  }))
  return sentences(items, 'No policies: the node fetches a file when a client asks.')
}

export function policyForm({ forms }: PageContext): Html {
  return forms.form('create', { button: 'Save policy' }, (fields) => [
    fields.choose('repository', 'Repository', 'repository', {
      required: true,
      hint: 'Or a pattern. Replaces a policy for the same files',
    }),
    fields.radios('mode', 'Fetch its files', MODES),
    fields.text('window', 'Time window', { hint: 'Such as 01:00-05:00, in UTC' }),
    fields.more('More: only some files, keeping files', [
      fields.text('newest', 'Only the newest versions', { hint: 'How many of each package, such as 3' }),
      fields.text('platforms', 'Only for these platforms', { hint: 'Such as linux/amd64 or arm64' }),
      fields.text('include', 'Only these paths or tags', { hint: 'Such as @acme/** or app:v*' }),
      fields.text('exclude', 'Not these paths or tags'),
      fields.check('pin', 'Never evict them from the cache'),
    ]),
    forms.wasRefused('create') && anywayBox(fields),
  ])
}

export function policySentence(policy: SyncPolicy): Content {
  const { repository, mode, window, include, exclude, newest, platforms = [], pin } = policy
  const versions =
    newest !== undefined && `, only the newest ${newest === 1 ? 'version' : `${newest} versions`} of each package`
  const scheduled = window ? `in the window ${window} UTC` : 'in a time window'
  const when = mode === 'eager' ? 'immediately' : mode === 'scheduled' ? scheduled : 'when a client asks'
  return html`Fetches ${include.join(', ') || 'the files'} of ${repositoriesOf(repository || 'the repository')} ${when}${versions}${platforms.length > 0 && `, for ${platforms.join(', ')}`}${exclude.length > 0 && `, except ${exclude.join(', ')}`}${pin && ', and never evicts them'}.`
}

export function policyIn(form: URLSearchParams): SyncPolicy {
  const [window, newest, platforms] = [
    filledValue(form, 'window'),
    filledValue(form, 'newest'),
    listOf(form, 'platforms'),
  ]
  return {
    repository: filledValue(form, 'repository') ?? '',
    mode: form.get('mode') ?? '',
    include: listOf(form, 'include'),
    exclude: listOf(form, 'exclude'),
    ...(newest === undefined ? {} : { newest: Number(newest) }),
    ...(platforms.length > 0 ? { platforms } : {}),
    ...(form.has('pin') ? { pin: true } : {}),
    ...(window === undefined ? {} : { window }),
  }
}

export async function savePolicy(rest: RestClient, node: string, policy: SyncPolicy): Promise<void> {
  await replacePolicy(rest, node, nameOf(policy), [policy])
}

/** `name`: as the list has it. Returns the policy's repository. */
export async function dropPolicy(rest: RestClient, node: string, name: string): Promise<string> {
  await replacePolicy(rest, node, name, [])
  return name.replace(/ .*/s, '')
}

/** REST replaces all policies of a node at once. The new one takes the place of the old one, because the order decides between globs. */
async function replacePolicy(rest: RestClient, node: string, name: string, by: SyncPolicy[]): Promise<void> {
  const { sync_policies: policies } = await rest.get(api`/edge-nodes/${node}`, nodeShape)
  const at = policies.findIndex((one) => nameOf(one) === name)
  const changed = at < 0 ? [...policies, ...by] : policies.toSpliced(at, 1, ...by)
  await rest.send('PATCH', api`/edge-nodes/${node}`, { sync_policies: changed })
}

/** Policies have no ids, so one is known by the files that it chooses. */
function nameOf({ repository, include, exclude, newest, platforms = [] }: SyncPolicy): string {
  const choice = [include, exclude, newest === undefined ? [] : [newest], platforms]
  return choice.flat().length === 0 ? repository : `${repository} ${encodeURIComponent(JSON.stringify(choice))}`
}
