/** A token in REST when it is created. */
import { z } from 'zod'
import { time, tokenShape } from './records.js'

export const newTokenShape = tokenShape
  .extend({
    value: z.string(),
    old_value_valid_until: time
      .nullable()
      .optional()
      .meta({ description: 'Only for a token that replaces another one. Null: the old value is no longer valid' }),
  })
  .meta({ id: 'NewToken' })
