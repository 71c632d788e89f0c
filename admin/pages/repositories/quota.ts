/** The form field for a storage quota, which projects and repositories have. */
import { RegistryError } from '../../../protocol/errors.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import type { Html } from '../../html.js'

const FIELD = 'quota'
const UNITS: [name: string, bytes: number][] = [
  ['TiB', 1024 ** 4],
  ['GiB', 1024 ** 3],
  ['MiB', 1024 ** 2],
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
  const [, amount, letter = '', rest = ''] = /^(\d{1,15}(?:\.\d{1,3})?)\s*([KMGT]?)(i?B?)$/i.exec(typed) ?? []
  if (amount === undefined) throw new RegistryError('invalid', 'The quota must be an amount such as 50 GiB')
  // Settings read units in the same way: GB are powers of 1000, GiB of 1024.
  const step = letter !== '' && rest.toLowerCase() === 'b' ? 1000 : 1024
  return Math.round(Number(amount) * step ** ' KMGT'.indexOf(letter.toUpperCase() || ' '))
}

/** In the largest unit that needs no fraction, so that saving the form again changes nothing. */
function exactly(bytes: number): string {
  const [name, factor] = UNITS.find(([, size]) => bytes >= size && bytes % size === 0) ?? ['B', 1]
  return `${bytes / factor} ${name}`
}
