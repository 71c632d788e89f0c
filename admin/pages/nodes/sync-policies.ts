/** A node's sync policies as sentences, and the form that adds one. */
import type { z } from 'zod'
import { nodeShape } from '../../../protocol/api/shapes/nodes.js'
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
      forms.form('drop', { button: 'Remove', of: one.repository, label: `Remove policy for ${one.repository}` }),
  }))
  return sentences(items, 'No policies: the node fetches a file when a client asks.')
}

export function policyForm({ forms }: PageContext): Html {
  return forms.form('create', { button: 'Save policy' }, (fields) => [
    fields.choose('repository', 'Repository', 'repository', {
      required: true,
      hint: 'Or a pattern. Replaces the policy that it has',
    }),
    fields.radios('mode', 'Fetch its files', MODES),
    fields.text('window', 'Time window', { hint: 'Such as 01:00-05:00, in UTC' }),
    fields.more('More: only some paths, keeping files', [
      fields.text('include', 'Only these paths', { hint: 'Such as @acme/**' }),
      fields.text('exclude', 'Not these paths'),
      fields.check('pin', 'Never evict them from the cache'),
    ]),
    forms.wasRefused('create') && anywayBox(fields),
  ])
}

export function policySentence({ repository, mode, window, include, exclude, pin }: SyncPolicy): Content {
  const scheduled = window ? `in the window ${window} UTC` : 'in a time window'
  const when = mode === 'eager' ? 'immediately' : mode === 'scheduled' ? scheduled : 'when a client asks'
  return html`Fetches ${include.join(', ') || 'the files'} of ${repositoriesOf(repository || 'the repository')} ${when}${exclude.length > 0 && `, except ${exclude.join(', ')}`}${pin && ', and never evicts them'}.`
}

export function policyIn(form: URLSearchParams): SyncPolicy {
  const window = filledValue(form, 'window')
  return {
    repository: filledValue(form, 'repository') ?? '',
    mode: form.get('mode') ?? '',
    include: listOf(form, 'include'),
    exclude: listOf(form, 'exclude'),
    ...(form.has('pin') ? { pin: true } : {}),
    ...(window === undefined ? {} : { window }),
  }
}

/** REST replaces all policies of a node at once. Without `policy`, the repository has none afterwards. */
export async function setPolicy(
  rest: RestClient,
  node: string,
  repository: string,
  policy?: SyncPolicy,
): Promise<void> {
  const { sync_policies } = await rest.get(api`/edge-nodes/${node}`, nodeShape)
  const others = sync_policies.filter((one) => one.repository !== repository)
  await rest.send('PATCH', api`/edge-nodes/${node}`, { sync_policies: policy ? [...others, policy] : others })
}
