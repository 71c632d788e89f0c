/**
 * The primary's answer to a node whose client is the first to ask for an upstream's file, if a guard withholds that file. It tells the node
 * enough to explain and count the refusal as its own. Nodes of the previous version read only `detail`.
 */
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'

/** Reviews are left out, because a node treats its own refusals of quarantined versions in further ways. */
const withheld = z.object({
  detail: z.string(),
  code: z.enum(['blocked', 'cooldown', 'malware', 'vulnerable']),
  about: z.object({ package: z.string(), version: z.string(), isFrozen: z.boolean().optional() }),
})

/** The body of a reply with the status 403. Throws every other error again. */
export function withheldDocument(error: unknown): z.output<typeof withheld> {
  if (!(error instanceof RegistryError)) throw error
  const { data } = withheld.safeParse({ detail: error.message, code: error.code, about: error.about })
  if (!data) throw error
  return data
}

/** undefined: the document is another answer. */
export function withheldError(document: unknown): RegistryError | undefined {
  const { data } = withheld.safeParse(document)
  if (!data) return undefined
  const { isFrozen, ...version } = data.about
  return new RegistryError('forbidden', data.detail, {
    code: data.code,
    about: { ...version, ...(isFrozen && { isFrozen }) },
  })
}
