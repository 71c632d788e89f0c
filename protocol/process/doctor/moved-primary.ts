/** The doctor's findings about a node that reaches its primary, but not at the address that it should use. */
import { z } from 'zod'
import { type Diagnosis, warning } from './examine.js'

/** `former`: the primary names another address by now. `setting`: the node's CAIRN_FLEET_URL names another one. */
export const addressProblemSchema = z.enum(['former', 'setting'])
export type AddressProblem = z.infer<typeof addressProblemSchema>

/** `name` begins the sentence. */
export function addressFinding(name: string, problem: AddressProblem, page?: string): Diagnosis {
  if (problem === 'setting')
    return warning(
      `${name} does not reach the primary at the address in its CAIRN_FLEET_URL, and uses another one`,
      "Correct or remove that setting at the node, or open the primary's port there",
      page,
    )
  return warning(
    `${name} knows the address that the primary names now, but does not reach it there, and uses a former one`,
    'Before a move, that is expected. Otherwise open the new address to the node, or correct CAIRN_FLEET_URL and CAIRN_PUBLIC_URLS at the primary',
    page,
  )
}
