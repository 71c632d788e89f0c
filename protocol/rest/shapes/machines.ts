/** People's machines in REST: their tokens, and the log-ins that wait for approval in a browser. */
import { z } from 'zod'
import { newTokenShape } from './new-token.js'
import { time, tokenShape } from './records.js'

export const personalMachineShape = z
  .object({
    id: z.string(),
    name: z.string(),
    system: z.string(),
    username: z.string(),
    created_at: time,
    expires_at: time.nullable().meta({ description: 'When its last token ends, unless that is renewed' }),
    last_used_at: time.optional(),
    last_used_from: z.string().optional(),
    tokens: z.array(tokenShape),
  })
  .meta({ id: 'Machine' })
export type PersonalMachine = z.output<typeof personalMachineShape>
export const personalMachineList = z.object({ items: z.array(personalMachineShape) })

export const loginTermShape = z.object({
  expires_at: time.nullable(),
  renew_after: time.meta({ description: 'When the machine should next renew its tokens' }),
})

export const machineLoginShape = z
  .object({
    machine_id: z.string(),
    token: newTokenShape
      .partial({ value: true })
      .meta({ description: 'It has no value if it is the token of the request' }),
    renew_after: loginTermShape.shape.renew_after,
    publishes: z.array(z.string()).meta({ description: 'The repositories that the user has chosen to publish to' }),
  })
  .meta({ id: 'MachineLogin' })

export const publishableList = z.object({
  items: z.array(
    z.object({
      key: z.string(),
      format: z.string(),
      stored_in: z
        .string()
        .meta({ description: 'The key itself, or the member that takes the publishes of a virtual repository' }),
    }),
  ),
})

export const waitingLoginShape = z.object({
  machine: z.string(),
  system: z.string(),
  remote: z.string().meta({ description: 'The address from which the machine has asked' }),
  is_from_here: z.boolean().meta({ description: 'That is the address of this request, too' }),
  created_at: time,
  asks_everything: z.boolean(),
  publishes: z.array(z.string()).meta({ description: 'The repositories to which it asks to publish' }),
  may_publish: z.array(z.string()).meta({ description: 'The repositories for which you can allow that' }),
})
export type WaitingLogin = z.output<typeof waitingLoginShape>
