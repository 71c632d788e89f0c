/**
 * Keeps the secret of a refused form for the next attempt, so that a mistake in another field does not make people fetch it again. It stays
 * in this process's memory for ten minutes, for one session and one form, and never goes back to the browser.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Visitor } from '../console-accounts.js'
import type { FieldBuilder, FieldOptions } from '../fields.js'
import { type Content, html } from '../html.js'
import type { FormSubmission, PageContext } from './page.js'

const KEPT_MS = 10 * 60_000
const MOST_SECRETS = 100
const LONGEST = 4000
/** The form sends this field if it was shown with the promise that its secret is kept. */
const RELIES = 'secret_kept'

/** `form`: tells the forms with secrets apart, for instance by the provider that they are about. */
export interface SecretPlace {
  form: string
  field: string
}

const kept = new Map<string, { secret: string; timer: NodeJS.Timeout }>()

/** Calls `send` with the secret that was typed or kept, and keeps it if `send` finds a mistake. */
export async function sendWithSecret<T>(
  { form, visitor }: Pick<FormSubmission, 'form' | 'visitor'>,
  place: SecretPlace,
  send: (secret: string | undefined) => Promise<T>,
): Promise<T> {
  const key = keyOf(visitor, place)
  const secret = form.get(place.field) || (form.has(RELIES) ? kept.get(key)?.secret : undefined)
  forget(key)
  if (secret === undefined && form.has(RELIES))
    throw new RegistryError('invalid', 'The secret is kept for ten minutes only: enter it again')
  try {
    return await send(secret)
  } catch (error) {
    const isMistake = error instanceof RegistryError && error.kind !== 'forbidden'
    if (isMistake && secret !== undefined && secret.length <= LONGEST) keep(key, secret)
    throw error
  }
}

/** The field of a secret. After a refusal of the form `name`, it may stay empty. */
export function secretField(
  fields: FieldBuilder,
  { forms, visitor }: Pick<PageContext, 'forms' | 'visitor'>,
  { name, label, ...place }: SecretPlace & { name: string; label: string },
  options: FieldOptions,
): Content {
  if (!forms.wasRefused(name) || !kept.has(keyOf(visitor, place)))
    return fields.text(place.field, label, { ...options, type: 'password' })
  return [
    fields.text(place.field, label, {
      type: 'password',
      placeholder: '•••••••••••• (kept)',
      hint: 'Kept from your last attempt. Type only to replace it',
    }),
    html`<input type="hidden" name="${RELIES}" value="yes">`,
  ]
}

function keep(key: string, secret: string): void {
  forget(key)
  kept.set(key, { secret, timer: setTimeout(() => kept.delete(key), KEPT_MS).unref() })
  const [oldest] = kept.keys()
  if (kept.size > MOST_SECRETS && oldest !== undefined) forget(oldest)
}

function forget(key: string): void {
  clearTimeout(kept.get(key)?.timer)
  kept.delete(key)
}

function keyOf({ session }: Visitor, { form, field }: SecretPlace): string {
  return JSON.stringify([session?.id, form, field])
}
