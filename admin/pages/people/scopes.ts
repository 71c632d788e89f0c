/** The scopes of a token as a choice and as words. Scopes that the choice cannot express are written out, behind "more". */
import type { FieldBuilder, FieldChoice } from '../../fields.js'
import { listOf } from '../../form.js'
import type { Content } from '../../html.js'
import { verbsOf } from './right-words.js'

const LEVELS: readonly FieldChoice[] = [
  ['read', 'Install'],
  ['publish', 'Install and publish'],
  ['all', 'Everything that its owner may do'],
]
const ACTIONS: Readonly<Record<string, readonly string[]>> = { publish: ['read', 'write'], all: ['admin'] }

export function scopeFields(fields: FieldBuilder, saved: readonly string[] = []): Content {
  const repositories = [...new Set(saved.flatMap((scope) => /^\w+:([^/]+)$/.exec(scope)?.[1] ?? []))]
  const level = ['read', 'publish', 'all'].find((one) => chosenScopes(one, repositories).join() === saved.join())
  const written = level === undefined ? saved.join(' ') : ''
  return [
    fields.radios('may', 'The token may', LEVELS, level ?? 'publish'),
    fields.choose('repositories', 'Only in these repositories', 'repository', {
      value: level === undefined ? '' : repositories.join(' '),
      several: true,
      hint: 'Separated by spaces. Empty: all',
    }),
    fields.more(
      'More: folders and single actions',
      fields.text('scopes', 'Scopes', {
        value: written,
        hint: 'They replace the choice above. Such as read:team-* write:app/docs/',
      }),
      written !== '',
    ),
  ]
}

export function scopesIn(form: URLSearchParams): string[] {
  const written = listOf(form, 'scopes')
  return written.length > 0 ? written : chosenScopes(form.get('may') ?? '', listOf(form, 'repositories'))
}

/** For example 'read and publish in app, web'. */
export function scopeWords(scopes: readonly string[]): string {
  if (scopes.includes('*')) return 'do everything that its owner may do'
  const actionsByPlace = new Map<string, string[]>()
  for (const scope of scopes.filter((one) => one !== 'configuration')) {
    const [, action = '', place = '*'] = /^([^:]*)(?::(.*))?$/s.exec(scope) ?? []
    actionsByPlace.set(place, [...(actionsByPlace.get(place) ?? []), action])
  }
  const placesByVerbs = new Map<string, string[]>()
  for (const [place, actions] of actionsByPlace) {
    const verbs = actions.includes('admin') ? 'do everything' : verbsOf(actions) || actions.join(', ')
    placesByVerbs.set(verbs, [...(placesByVerbs.get(verbs) ?? []), place === '*' ? 'all repositories' : place])
  }
  const rights = [...placesByVerbs].map(([verbs, places]) => `${verbs} in ${places.join(', ')}`)
  return [...rights, ...(scopes.includes('configuration') ? ['read the configuration'] : [])].join('; ')
}

function chosenScopes(level: string, repositories: readonly string[]): string[] {
  const actions = (Object.hasOwn(ACTIONS, level) && ACTIONS[level]) || ['read']
  if (repositories.length === 0) return level === 'all' ? ['*'] : [...actions]
  return repositories.flatMap((key) => actions.map((action) => `${action}:${key}`))
}
