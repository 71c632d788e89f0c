/** Storage quotas, which projects and repositories have: the form field, what it will do, and how much is used. */

import { bytesIn } from '../../../protocol/runtime/amount.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Html, html } from '../../html.js'
import { bytes as size } from '../../units.js'
import { shareBar } from './sections.js'

const FIELD = 'quota'
/** From this share of the quota on, the bar warns. */
const NEARLY_FULL = 0.9
const UNITS: [name: string, bytes: number][] = [
  ['TiB', 1024 ** 4],
  ['TB', 1e12],
  ['GiB', 1024 ** 3],
  ['GB', 1e9],
  ['MiB', 1024 ** 2],
  ['MB', 1e6],
  ['KiB', 1024],
]

export function quotaField(fields: FieldBuilder, bytes: number | null = null): Html {
  const value = bytes === null ? '' : exactly(bytes)
  return fields.text(FIELD, 'Quota', { value, hint: 'Such as 50 GiB. Empty: no limit' })
}

/** The quota in bytes; null removes it. */
export function quotaOf(form: URLSearchParams): number | null {
  const typed = filledValue(form, FIELD)
  if (typed === undefined) return null
  const quota = bytesIn(typed)
  if (quota === undefined) throw new RegistryError('invalid', 'The quota must be an amount such as 50 GiB')
  return quota
}

/** The form may tell in a hidden field `used` how many bytes are stored. */
export function quotaEffect(form: URLSearchParams): string {
  if (!form.has(FIELD)) return ''
  let quota: number | null
  try {
    quota = quotaOf(form)
  } catch (error) {
    if (error instanceof RegistryError) return `${error.message}.`
    throw error
  }
  if (quota === null) return 'There is no limit to what can be stored.'
  const used = Number(form.get('used')) || 0
  if (used >= quota) return `${size(used)} are stored already, so nothing more can be stored. Nothing is removed.`
  return `Storing more than ${size(quota)} is refused, which leaves ${size(quota - used)}.`
}

export function quotaBar(used: number, quota: number | null): Html {
  if (quota === null) return html`<p class="quota"><strong>${size(used)}</strong> stored, without a quota</p>`
  const left = used < quota ? `${size(quota - used)} left` : 'full'
  return html`<p class="quota"><strong>${size(used)}</strong> of ${size(quota)}; ${left}${shareBar(used, quota, used >= quota * NEARLY_FULL ? 'share full' : 'share')}</p>`
}

/** In the largest unit that needs no fraction, so that saving the form again changes nothing. */
function exactly(bytes: number): string {
  const [name, factor] = UNITS.find(([, unit]) => bytes >= unit && bytes % unit === 0) ?? ['B', 1]
  return `${bytes / factor} ${name}`
}
