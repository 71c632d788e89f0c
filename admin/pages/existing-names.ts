/** Refuses names that do not exist before they are saved, where REST would accept them. It needs no script, unlike suggestions.ts. */
import type { z } from 'zod'
import { type nameKinds, nameList } from '../../protocol/rest/shapes/names.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { FieldBuilder } from '../fields.js'
import type { Html } from '../html.js'
import { api, type RestReader } from '../rest.js'
import type { FormSubmission } from './page.js'

type Kind = z.output<typeof nameKinds>

export async function nameExists(rest: RestReader, kind: Kind, name: string): Promise<boolean> {
  const { items } = await rest.get(api`/names`, nameList, { kind, part: name })
  return items.some((one) => one.name === name)
}

/** Accepts patterns, and every name once the box of `anywayBox` is ticked. */
export async function demandExisting(
  { rest, form }: Pick<FormSubmission, 'rest' | 'form'>,
  kind: Kind,
  names: readonly string[],
): Promise<void> {
  if (form.has('anyway')) return
  for (const name of names)
    if (!name.includes('*') && !(await nameExists(rest, kind, name)))
      throw new RegistryError('invalid', `There is no ${kind} ${name}`)
}

/** For a form that was refused. */
export function anywayBox(fields: FieldBuilder): Html {
  return fields.check('anyway', 'Save anyway, even if a name does not exist yet')
}
